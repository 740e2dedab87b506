import { type ErrorCode, KeelsonError } from "../../../internal/errors.ts";
import type { SimulatedControlPlane } from "./simulated-control-plane.ts";
import type { SimulatedHost } from "./simulated-host.ts";

type Fault = (plane: SimulatedControlPlane, name: string) => void;

/** The ways in which a control plane host that still accepts logins can be unhealthy. */
export const reachableFaults = {
  "its etcd database is damaged": (plane, name) => {
    const host = plane.host(name);
    const { etcdMark } = host.facts.kubernetes;
    plane.loseData(name, false);
    host.changeOutOfBand({ etcdData: true, ...(etcdMark && { etcdMark }), apiReady: false });
    const run = host.run.bind(host);
    host.run = async (command, options) => {
      const result = await run(command, options);
      const isDown = command.includes("/readyz") && plane.members().includes(`${name} down`);
      return isDown ? { ...result, stdout: "" } : result;
    };
  },
  "its etcd data is lost": (plane, name) => {
    plane.loseData(name);
  },
  "its etcd member was removed": (plane, name) => {
    plane.removeMember(name);
  },
  "its API server is down": (plane, name) => {
    plane.host(name).changeOutOfBand({ apiReady: false });
  },
  "its kubelet is stopped": (plane, name) => {
    const host = plane.host(name);
    const stopped = { active: false, enabled: true, stale: false };
    host.changeMachine({ units: { ...host.facts.units, "kubelet.service": stopped } });
  },
  "its Node is NotReady": (plane, name) => {
    plane.notReady.add(name);
  },
} satisfies Record<string, Fault>;

/** Those, and the ones that only the host's administrator can end. */
export const faults = {
  ...reachableFaults,
  "it is off": (plane, name) => {
    plane.dead.add(name);
  },
  "its disk is full": (plane, name) => {
    plane
      .host(name)
      .changeMachine({ disks: [{ path: "/", device: "/dev/sda1", sizeMiB: 40_000, freeMiB: 0 }] });
  },
  "it is down and has another host key": (plane, name) => {
    plane.notReady.add(name);
    plane.unreadable.set(name, new KeelsonError("KEELSON_HOST_KEY_CHANGED", `Cannot trust ${name}`));
  },
} satisfies Record<string, Fault>;

/** Makes every command on a host fail, except the queries of etcd. */
export function refuseCommands(host: SimulatedHost, code: ErrorCode): void {
  const run = host.run.bind(host);
  host.run = (command, options) =>
    command === "sh -s" && typeof options?.stdin === "string" && options.stdin.includes("etcdctl")
      ? run(command, options)
      : Promise.reject(new KeelsonError(code, `Cannot run a command on ${host.host}`));
}
