import { inspectHosts, type Operation, type ReachableHost } from "../../bootstrap/index.ts";
import { errorCodes, KeelsonError, ProblemsError } from "../../internal/errors.ts";
import type { Runner } from "../../internal/ssh/runner.ts";
import type { StackCluster } from "../stack/clusters.ts";
import type { Checks } from "./checks.ts";
import { checkComponents } from "./components.ts";
import type { Finding } from "./finding.ts";
import { checkReboot } from "./reboots.ts";
import { checkRenewal } from "./renewals.ts";
import { fullDisk } from "./warnings.ts";

/** Resolves with the host's runner if it accepts a login, and records why not otherwise. */
export async function logIn(
  checks: Checks,
  { pool, signal }: Operation,
  host: ReachableHost,
): Promise<Runner | undefined> {
  const { name, connection } = host;
  if (connection === undefined) {
    checks.skip(`host ${name}`, "it has no address yet");
    return undefined;
  }
  const runner = pool.get(name, connection);
  return (await checks.run(`host ${name}`, "host", () => checkLogin(host, runner, signal)))
    ? runner
    : undefined;
}

/** Runs the checks that need only this host. */
export async function checkHost(checks: Checks, host: ReachableHost, runner: Runner): Promise<void> {
  const { name, role } = host;
  const { signal } = checks;
  const running = [
    checks.run(`pending reboots of ${name}`, "warning", () => checkReboot(name, runner, signal)),
    checks.run(`certificate renewal on ${name}`, "warning", () => checkRenewal(name, runner, signal)),
  ];
  if (role === "controlPlane")
    running.push(
      checks.run(`the components on ${name}`, "control-plane", () => checkComponents(host, runner, signal)),
    );
  await Promise.all(running);
}

/** Runs the preflight checks of an update on the reachable hosts. */
export async function checkFacts(
  operation: Operation,
  { cluster, identity: { clusterId, ca }, hosts, workers }: StackCluster,
  reachable: readonly ReachableHost[],
): Promise<readonly Finding[]> {
  let facts;
  try {
    facts = await inspectHosts(operation, {
      cluster,
      identity: { clusterId, caCertificate: ca.certificate },
      hosts: reachable,
      declared: [...hosts, ...workers],
      known: {},
    });
  } catch (error) {
    if (!(error instanceof ProblemsError)) throw error;
    return error.problems.map((problem) => ({
      ...problem,
      ...(problem.code === "KEELSON_HOST_DISK_FULL" &&
        fullDisk(reachable.find(({ name }) => name === problem.where))),
    }));
  }
  // The Node of a wiped host stays Ready for almost a minute, so the API alone would not show this.
  const wiped = workers.filter(({ name }) => facts[name] !== undefined && facts[name].owner === undefined);
  return wiped.map(({ name: where }) => {
    const message = "the host is not part of the cluster: it was reset or reinstalled, or has not joined yet";
    return { code: "KEELSON_DRIFT", where, message, fix: "Run `pulumi up`", run: ["up"] };
  });
}

async function checkLogin(
  { name, nodeName, connection }: ReachableHost,
  runner: Runner,
  signal: AbortSignal,
): Promise<readonly Finding[]> {
  try {
    await runner.run("true", { signal });
    return [];
  } catch (error) {
    if (!KeelsonError.is(error) || error.code === "KEELSON_ABORTED") throw error;
    const { code, message, fix } = error;
    const problem = { code, where: name, message, fix };
    if (code !== "KEELSON_HOST_UNREACHABLE") return [problem];
    const isStoppedMachine = connection?.machine !== undefined && fix !== errorCodes[code];
    if (isStoppedMachine) return [{ ...problem, kind: "host-unreachable", run: ["up"] }];
    return [
      {
        ...problem,
        kind: "host-unreachable",
        fix: `Start the host if it is off. ${fix}`,
        run: ["kubectl", "describe", "node", nodeName],
      },
    ];
  }
}
