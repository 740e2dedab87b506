import * as pulumi from "@pulumi/pulumi";
import * as state from "@pulumi/pulumi/runtime/state.js";
import { quote } from "../../remote/quote.ts";

/** Plugins pass on a cloud's code as text alone. The first that fits counts: Google calls its rate limits quotas. */
const refusals: readonly (readonly [RegExp, string])[] = [
  [
    /rate_?limit_?exceeded|RequestLimitExceeded|Throttling|Too ?Many ?Requests|but got 429/i,
    "The cloud limits the rate of requests. Run the same command later, with --parallel 4",
  ],
  [
    /quota|resource_limit_exceeded|(Vcpu|Instance|Resource)LimitExceeded|MaxSpotInstanceCountExceeded/i,
    "A quota of the account is used up. Have it raised or lower count, then run the same command. While a pool is replaced, its old and new machines both count",
  ],
  [
    /resource_unavailable|placement_error|No valid host|InsufficientInstanceCapacity|RESOURCE_POOL_EXHAUSTED|does not have enough resources|STOCKOUT|AllocationFailed|SkuNotAvailable/i,
    "The cloud has no capacity for this size here. Choose another size or zone, or try again later",
  ],
];

/** What to do about a cloud's refusal; undefined if it is none that is known. Pure. */
export function adviceFor(said: string, urn: string): string | undefined {
  // OpenStack keeps such a server, and its plugin would call it well in the next run.
  if (said.includes("unexpected state 'ERROR'"))
    return `The cloud could not start the server, often for lack of capacity; "openstack server show" has the fault. Choose another size or zone, or later: pulumi up --replace ${quote(urn)}`;
  return refusals.find(([pattern]) => pattern.test(said))?.[1];
}

let hook: pulumi.ErrorHook | undefined;

/** Options with which a resource's failure comes with advice. */
export function advised(parent: pulumi.Resource): pulumi.CustomResourceOptions {
  // The SDK leaves it out of its types.
  const { getStore } = state as { getStore?: () => { supportsErrorHooks?: boolean } };
  // A hook's server would keep a test with Pulumi's mocks from ending, and older engines refuse hooks.
  if (pulumi.runtime.getEngine() === undefined || getStore?.().supportsErrorHooks !== true) return { parent };
  hook ??= new pulumi.ErrorHook("keelson-advice", async ({ name, urn, errors: [said = ""] }) => {
    const advice = adviceFor(said, urn);
    if (advice !== undefined) await pulumi.log.warn(`${name}: ${advice} [KEELSON_CLOUD_REFUSED]`);
    // The plugins repeat what is safe to repeat.
    return false;
  });
  return { parent, hooks: { onError: [hook] } };
}
