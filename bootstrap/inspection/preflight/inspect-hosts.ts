import { networkProblems } from "../../../clusters/settings/network.ts";
import { nodeAddressProblems } from "../../../clusters/resolve.ts";
import { sharedNames } from "../../../clusters/define-cluster.ts";
import { endpointProblems } from "../../../clusters/endpoint.ts";
import type { Cluster } from "../../../clusters/cluster.ts";
import type { HostFacts } from "../../../clusters/facts.ts";
import { KeelsonError, ProblemsError } from "../../../internal/errors.ts";
import type { Problem } from "../../../internal/errors.ts";
import { blankFacts } from "../facts/blank.ts";
import { factsRequest, gatherFacts } from "../facts/gather.ts";
import { caHashes } from "../../security/identity/bundle.ts";
import { hostWarnings } from "./host-warnings.ts";
import { folderWarnings } from "../../phases/os/missing-disks.ts";
import { dataFoldersOf } from "../../core/host/data-folders.ts";
import { checkAirGap } from "./check-air-gap.ts";
import { checkHost, checkAcrossHosts, isJoined } from "./check-host.ts";
import type { PreflightInput } from "./input.ts";
import { asWarning } from "./validate-target.ts";
import { isUnreachable } from "../../core/host/defer.ts";
import { isUnhealthy } from "./host-health.ts";
import { checkHostGateway } from "./check-host-gateway.ts";
import { checkPodRange } from "./check-pod-range.ts";
import { checkOfficialCalico } from "./check-official-calico.ts";
import type { InspectHosts, Operation, ReachableHost } from "../../core/host/operation.ts";
import { waitForCloudInit } from "../../phases/os/first-boot.ts";
import { modulePackage } from "../../host-config/packages/module-package.ts";
import { proxyProblems, readRefusals } from "../../networking/proxy-mode/kernel-support.ts";
import { asAdopted } from "../facts/adoption.ts";

/**
 * Gathers the facts of all hosts in parallel and runs the preflight checks, per host and across hosts. Warnings go to
 * `operation.onWarning`.
 *
 * @throws ProblemsError listing every problem of every host. Nothing has been changed.
 */
export const inspectHosts: InspectHosts = async (operation, request) => {
  const { cluster, identity, hosts, declared = hosts, known, reconfigured = [], isRestore = false } = request;
  const maySilent = skippableHosts(request);
  const { owner } = operation;
  const { clusterId } = identity;
  const caSha256 = identity.caCertificate === "" ? undefined : caHashes(identity.caCertificate);
  const outcomes = await Promise.all(
    hosts.map(async (host): Promise<HostFacts | readonly Problem[]> => {
      try {
        const facts = await readHost(operation, host, cluster);
        request.onFacts?.(host.name, facts);
        return facts;
      } catch (error) {
        return maySilent.includes(host.name) && isUnreachable(error) ? [] : [problemOf(host.name, error)];
      }
    }),
  );
  const problems: Problem[] = [
    ...networkProblems(cluster.network),
    ...checkPodRange(cluster, countNodes(request)),
    ...endpointProblems(cluster.endpoint, declared),
    ...declared.flatMap(({ name, nodeAddress }) =>
      nodeAddressProblems(nodeAddress, `hosts.${name}.nodeAddress`),
    ),
    ...sharedNames(declared),
  ];
  const read: Record<string, HostFacts> = {};
  const checked: Record<string, HostFacts | undefined> = {};
  const controlPlane = hosts.filter(({ role }) => role === "controlPlane");
  for (const [index, host] of hosts.entries()) {
    const facts = outcomes[index] ?? [];
    if (!("hostname" in facts)) {
      problems.push(...facts);
      continue;
    }
    read[host.name] = asAdopted(facts, clusterId);
    const input = { cluster, clusterId, owner, caSha256, host, facts, isRestore };
    if (isLeftToItsPlan(input, maySilent)) continue;
    checked[host.name] = read[host.name];
    problems.push(...hostProblems(input, reconfigured));
    problems.push(...(await checkAirGap(operation, { cluster, host, facts })));
    problems.push(...(await checkOfficialCalico(operation, { cluster, host, facts, controlPlane })));
  }
  const kernels = await Promise.all(
    hosts.map((host) => checkProxy(operation, cluster, host, checked[host.name])),
  );
  problems.push(...kernels.flat());
  const all = { ...known, ...existing(hosts, read) };
  problems.push(...mismatches(operation, request, all), ...checkHostGateway(declared, all, cluster.network));
  if (problems.length > 0) throw new ProblemsError(`use the hosts of cluster "${cluster.name}"`, problems);
  const warnings = [
    ...hostWarnings(declared, all, cluster.network).filter(({ host }) => host in read),
    ...hosts.flatMap((host) => {
      const facts = read[host.name];
      const messages = facts ? folderWarnings(facts, dataFoldersOf(host, cluster)) : [];
      return messages.map((message) => ({ host: host.name, message }));
    }),
  ];
  for (const warning of warnings) operation.onWarning?.(warning);
  return read;
};

function skippableHosts({
  reconfigured = [],
  maySilent = [],
}: Parameters<InspectHosts>[1]): readonly string[] {
  return [...reconfigured, ...maySilent];
}

/** The plan of an unhealthy node refuses or defers its changes, so that it holds up no other host. */
function isLeftToItsPlan(input: PreflightInput, skippable: readonly string[]): boolean {
  return skippable.includes(input.host.name) && isUnhealthy(input);
}

/** A node's own plan knows which steps are due, so it decides about the other checks, and warns of them. */
function hostProblems(input: PreflightInput, reconfigured: readonly string[]): readonly Problem[] {
  const isNode = reconfigured.includes(input.host.name) && isJoined(input);
  return checkHost(input, isNode ? "configuration" : "installation");
}

/** Clones and clock skew refuse only a host that the run installs. */
function mismatches(
  { onWarning }: Operation,
  { hosts, reconfigured = [] }: Parameters<InspectHosts>[1],
  facts: Readonly<Record<string, HostFacts>>,
): readonly Problem[] {
  const problems = checkAcrossHosts(facts);
  // Of two hosts that differ, the one that is named need not be the one that is wrong.
  const isBlamed = ({ name }: ReachableHost): boolean =>
    Object.keys(facts).length < 3 ||
    problems.some(({ where, code }) => where === name || code === "KEELSON_HOST_DUPLICATE");
  if (hosts.some((host) => !reconfigured.includes(host.name) && isBlamed(host))) return problems;
  for (const problem of problems) onWarning?.(asWarning(problem));
  return [];
}

/** A node already runs kube-proxy, unless the program changes the mode. Missing modules may yet come with a package. */
async function checkProxy(
  { pool, signal, preview }: Operation,
  { network }: Cluster,
  { name, connection }: ReachableHost,
  facts: HostFacts | undefined,
): Promise<readonly Problem[]> {
  if (preview || !connection || !facts || modulePackage(facts) !== undefined) return [];
  if (facts.kubernetes.kubeletConf && network.proxyMode === undefined) return [];
  return readRefusals({ runner: pool.get(name, connection), signal }, network).then(
    (refusals) => proxyProblems(name, refusals, network.proxyMode),
    (error: unknown) => [problemOf(name, error)],
  );
}

function countNodes({ hosts, declared = hosts, joining = [] }: Parameters<InspectHosts>[1]): number {
  return declared.length + joining.length;
}

/** cloud-init may still change the hostname and addresses, so facts are gathered again once it finishes. */
async function readHost(operation: Operation, host: ReachableHost, cluster: Cluster): Promise<HostFacts> {
  if (host.connection === undefined) return blankFacts(host);
  const { endpoint } = cluster;
  const { signal, preview } = operation;
  const runner = operation.pool.get(host.name, host.connection);
  const names = endpoint.mode === "external" ? [endpoint.host] : [];
  // The measurement writes a file, and a preview must write nothing.
  const syncLatency = host.role === "controlPlane" && !preview;
  const request = {
    ...factsRequest(host.role),
    names,
    syncLatency,
    folders: cluster,
    network: cluster.network,
  };
  const facts = await gatherFacts(runner, request, signal);
  if (!facts.firstBoot || preview) return facts;
  const log = (line: string): void => {
    operation.log(host.name, line);
  };
  await waitForCloudInit({ runner, signal, log });
  return gatherFacts(runner, request, signal);
}

/** Hosts that do not exist yet have placeholder facts, which must not count as duplicates. */
function existing(
  hosts: readonly ReachableHost[],
  read: Readonly<Record<string, HostFacts>>,
): Record<string, HostFacts> {
  const real = new Set(hosts.filter(({ connection }) => connection).map(({ name }) => name));
  return Object.fromEntries(Object.entries(read).filter(([name]) => real.has(name)));
}

/** A host that cannot be read is one problem among others. Aborts and bugs are rethrown. */
function problemOf(where: string, error: unknown): Problem {
  if (!KeelsonError.is(error) || error.code === "KEELSON_ABORTED") throw error;
  return { code: error.code, where, message: error.message, fix: error.fix };
}
