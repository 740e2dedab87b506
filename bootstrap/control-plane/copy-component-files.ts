import type { Cluster } from "../../clusters/cluster.ts";
import { type ComponentKey, flagValues } from "../../clusters/settings/control-plane.ts";
import { KeelsonError } from "../../errors.ts";
import { command } from "../../remote/quote.ts";
import type { Runner } from "../../remote/runner.ts";
import { flush } from "../host/flush.ts";
import { paths } from "../host/paths.ts";
import { hostPathOf } from "../static-pods/host-path.ts";
import { type Plane, type PlaneHost, stateOf } from "./plane.ts";

const encryptionFlag = "encryption-provider-config";

/** Flags that name a file which the component reads at startup, and which is the same on every host. */
const fileFlags: Readonly<Record<ComponentKey, readonly string[]>> = {
  apiServer: [
    encryptionFlag,
    "admission-control-config-file",
    "audit-policy-file",
    "audit-webhook-config-file",
    "authentication-config",
    "authentication-token-webhook-config-file",
    "authorization-config",
    "authorization-webhook-config-file",
    "egress-selector-config-file",
    "oidc-ca-file",
    "token-auth-file",
    "tracing-config-file",
  ],
  controllerManager: [],
  scheduler: ["config"],
};

interface ComponentFile {
  readonly flag: string;
  /** On the host. */
  readonly path: string;
}

/**
 * Gives hosts that are about to join the configuration files that the components' flags name and the program does not write, from a host
 * of the control plane. Call it once they are claimed, so that a reset removes the copies. A preview lists them.
 *
 * @throws KeelsonError KEELSON_IDENTITY_MISMATCH if such a host has an encryption configuration that no host of the control plane has
 */
export async function copyComponentFiles(plane: Plane): Promise<void> {
  const { operation, request, hosts, leaving, begin } = plane;
  const isMember = ({ host, view }: PlaneHost): boolean =>
    host.name === begin || stateOf(plane, view?.facts) === "whole";
  const joining = hosts.filter((each) => each.view !== undefined && !isMember(each));
  if (joining.length === 0) return;
  const members = [
    ...hosts.filter(isMember),
    ...leaving.filter(({ facts }) => stateOf(plane, facts) === "whole"),
  ].flatMap(({ runner }) => runner ?? []);
  for (const file of componentFiles(request.cluster)) {
    const takers = joining.filter(({ host }) => host.files?.[file.path] === undefined);
    if (takers.length === 0) continue;
    const read = await Promise.all(members.map((each) => each.read(file.path, { signal: operation.signal })));
    const originals = read.filter((content) => content !== undefined);
    for (const taker of takers) await copyTo(plane, taker, file, originals);
  }
}

function componentFiles({ controlPlane }: Cluster): readonly ComponentFile[] {
  return (Object.keys(fileFlags) as ComponentKey[]).flatMap((key) => {
    const { extraArgs = {}, extraVolumes = [] } = controlPlane?.[key] ?? {};
    // kubeadm mounts this directory by itself, so people put their files there.
    const mounts = [{ hostPath: paths.pki, mountPath: paths.pki }, ...extraVolumes];
    return fileFlags[key].flatMap((flag) => {
      const path = hostPathOf(flagValues(extraArgs[flag] ?? []).at(-1) ?? "", mounts);
      return path === undefined ? [] : [{ flag, path }];
    });
  });
}

async function copyTo(
  { operation }: Plane,
  { host, runner }: PlaneHost,
  { flag, path }: ComponentFile,
  originals: readonly Buffer[],
): Promise<void> {
  const { signal } = operation;
  const [original] = originals;
  if (original === undefined) return;
  const present = await runner?.read(path, { signal });
  // The kubelet creates an empty file for a volume of type FileOrCreate.
  if (present !== undefined && present.length > 0) {
    if (flag === encryptionFlag && !originals.some((each) => essenceOf(each) === essenceOf(present)))
      throw otherKeys(host.name, path);
    return;
  }
  operation.onIntent({ host: host.name, what: `copy ${path} (--${flag}) from the control plane` });
  if (!operation.preview && runner !== undefined) await writeCopy(runner, path, original, signal);
}

/** The path is recorded first: a copy that no reset knows of would leave the cluster's keys on the host. */
async function writeCopy(runner: Runner, path: string, content: Buffer, signal: AbortSignal): Promise<void> {
  const record = command`printf '%s\\n' ${path} >>${paths.copiedFiles}`;
  await runner.run(`${record} && ${flush(paths.copiedFiles)}`, { signal });
  await runner.write(path, content, { mode: 0o600, signal });
}

/** Without comments and white space. */
function essenceOf(content: Buffer): string {
  return content.toString().replaceAll(/(?<!\S)#.*|\s/g, "");
}

function otherKeys(host: string, path: string): KeelsonError {
  return new KeelsonError(
    "KEELSON_IDENTITY_MISMATCH",
    `Cannot join ${host}: its encryption configuration ${path} differs from the control plane's, so the API servers may be unable to read each other's Secrets`,
    { fix: `Move that file away on ${host}: the next run copies the control plane's` },
  );
}
