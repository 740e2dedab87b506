import { isDeepStrictEqual } from "node:util";
import { loadBalancerAddressOf, isLoadBalancerService } from "../../../delivery/health/load-balancer.ts";
import { defaultTimeoutSeconds } from "../../../delivery/health/poll.ts";
import type { KubeObject, SetHealth } from "../../../delivery/index.ts";
import { KeelsonError } from "../../../internal/errors.ts";
import { KubeApi } from "../../../internal/kube/api.ts";
import type { BorrowedClient } from "../../../internal/kube/client.ts";
import { text } from "../../../internal/kube/model/fields.ts";
import { Service } from "../../../internal/kube/model/kinds.ts";
import { lastWarning } from "../../../internal/kube/unready-pods.ts";
import { gatewayNamespace } from "../../../internal/names/platform-constants.ts";
import { waitFor } from "../../../internal/waiting/wait.ts";
import { isInRanges, poolName } from "../../../platform/load-balancer/validate-addresses.ts";
import type { Call } from "../core/resource.ts";
import { unknown } from "../core/values.ts";
import type { AppliedSetInputs, PriorSet, SetServices } from "./set-properties.ts";

/** Reads the addresses that the cluster has assigned to the Services among these objects, except those that are `isMoving`. */
export async function readServices(
  client: BorrowedClient,
  objects: readonly KubeObject[],
  namespace: string,
  isMoving: (service: Service) => boolean = () => false,
): Promise<SetServices> {
  const services = objects.filter(({ apiVersion, kind }) => apiVersion === "v1" && kind === "Service");
  const entries = await Promise.all(
    services.map(async ({ metadata }) => {
      const live = await new KubeApi(client).get(Service, { namespace, ...metadata });
      return [metadata.name, addressOf(live, live !== undefined && isMoving(live))] as const;
    }),
  );
  return Object.fromEntries(entries);
}

/**
 * Whether a load balancer has given one of a set's Services another address than its outputs have, as MetalLB does when
 * its pool changes.
 */
export function hasNewAddress({ objects }: SetHealth, recorded: SetServices): boolean {
  return Object.entries(recorded).some(([name, { loadBalancer }]) => {
    // The outputs have only one of the Services that share a name.
    const namesakes = objects.filter(({ object }) => object.endsWith(`/${name}`));
    const addresses = namesakes.flatMap((each) => each.loadBalancer ?? []);
    return loadBalancer !== undefined && addresses.length > 0 && !addresses.includes(loadBalancer);
  });
}

/** Whether MetalLB has other ranges than when the set last waited for its addresses. */
export function hasNewPool({ addressPool }: AppliedSetInputs, prior: PriorSet | undefined): boolean {
  return addressPool !== undefined && !isDeepStrictEqual(addressPool, prior?.lastCompleted.addressPool);
}

/** The outputs of a preview, which cannot know the addresses from a new pool. */
export function movingServices(inputs: AppliedSetInputs, prior: PriorSet | undefined): object {
  return hasNewPool(inputs, prior) ? { services: unknown } : {};
}

/** How long a set without `wait` waits, so that its outputs have the addresses in the usual case. */
const briefMs = 120_000;

/**
 * Like `readServices`, but waits until all LoadBalancer Services have an address. Without `wait`, a timeout is a warning.
 *
 * @throws KeelsonError KEELSON_TIMEOUT
 */
export async function awaitAddresses(
  { operation, warn }: Call,
  client: BorrowedClient,
  objects: readonly KubeObject[],
  {
    cluster,
    inventory: { namespace },
    wait = false,
    timeoutSeconds = defaultTimeoutSeconds,
    addressPool,
  }: AppliedSetInputs,
): Promise<SetServices> {
  const wanted = objects.filter(isLoadBalancerService);
  const what = `a load balancer address for Service "${wanted.map(({ metadata }) => metadata.name).join('", "')}"`;
  let pending = wanted;
  const log = (line: string): void => {
    operation.log(cluster, line);
  };
  log(`waiting for ${what}`);
  try {
    return await waitFor({
      what,
      deadlineMs: Math.min(1000 * timeoutSeconds, wait ? Infinity : briefMs),
      signal: operation.signal,
      probe: async () => {
        const services = await readServices(client, objects, namespace, (live) => isStale(live, addressPool));
        pending = wanted.filter(({ metadata }) => services[metadata.name]?.loadBalancer === undefined);
        return pending.length === 0 ? services : undefined;
      },
      // MetalLB and the cloud controllers explain a missing address in an event.
      diagnose: async (signal) => {
        const service = { namespace, name: "", ...pending[0]?.metadata };
        const fields = { "involvedObject.kind": "Service", "involvedObject.name": service.name };
        return (await lastWarning(new KubeApi(client, signal), fields, service.namespace)) ?? "";
      },
      onWaiting: log,
    });
  } catch (error) {
    if (!KeelsonError.is(error) || error.code !== "KEELSON_TIMEOUT") throw error;
    const fix = pending.some(hasChosenAddress)
      ? `The load balancer has not assigned gateway.address. Run \`kubectl describe service --namespace ${namespace}\` to see why. If it ignores a Service's loadBalancerIP, remove the option and set its annotation with gateway.patch`
      : "Run `kubectl describe service` to see why. With MetalLB, check that platform.loadBalancer.addresses has a free address of each family that the Service requires";
    if (wait) throw new KeelsonError(error.code, `${cluster}: ${error.message}`, { fix, cause: error });
    warn(`${cluster}: ${error.message}. ${fix}`);
    // The cause may be an unreachable API server, which must not leave the outputs empty.
    return readServices(client, objects, namespace);
  }
}

/** Whether this is the Service of a gateway with `address`. In other apps, Kubernetes lets a load balancer ignore the field. */
export function hasChosenAddress(object: object): boolean {
  return (
    text(object, "metadata.namespace") === gatewayNamespace && text(object, "spec.loadBalancerIP") !== ""
  );
}

/** A Service may also have its address from another pool, or from another controller. */
function isStale(service: Service, pool: readonly string[] | undefined): boolean {
  const isFromPool = service.metadata.annotations?.["metallb.io/ip-allocated-from-pool"] === poolName;
  if ((isFromPool || hasChosenAddress(service)) && lacksRequestedAddress(service)) return true;
  // MetalLB reassigns both addresses of a dual-stack Service if one of them leaves the pool.
  const assigned = service.status?.loadBalancer?.ingress ?? [];
  return isFromPool && pool !== undefined && assigned.some(({ ip = "" }) => !isInRanges(ip, pool));
}

/** With the PROXY protocol, OpenStack reports an address as a name such as `10.0.0.5.nip.io`. */
function lacksRequestedAddress({ spec, status }: Service): boolean {
  const requested = spec?.loadBalancerIP ?? "";
  const assigned = status?.loadBalancer?.ingress ?? [];
  return (
    requested !== "" &&
    !assigned.some(
      ({ ip = "", hostname = "" }) => isInRanges(ip, [requested]) || hostname.startsWith(`${requested}.`),
    )
  );
}

function addressOf(service: Service | undefined, isMoving: boolean): SetServices[string] {
  const { clusterIP, ports = [] } = service?.spec ?? {};
  const open = ports.flatMap(({ name = "", nodePort }) => (nodePort ? [[name, nodePort] as const] : []));
  return {
    ...(clusterIP !== undefined && clusterIP !== "None" && { clusterIp: clusterIP }),
    ...(!isMoving && loadBalancerAddressOf(service?.status)),
    ...(open[0] && { nodePort: open[0][1], nodePorts: Object.fromEntries(open) }),
  };
}
