/** Runs a `TcpBalancer` in a machine's network namespace, for as long as the test that started it is connected. */
import { type BalancerListener, TcpBalancer } from "./tcp-balancer.ts";

const balancer = new TcpBalancer("0.0.0.0");

process.on("message", ({ listeners }: { readonly listeners?: readonly BalancerListener[] }) => {
  void (listeners === undefined ? Promise.resolve() : balancer.serve(listeners))
    .then(() => balancer.health())
    .then((report) => process.send?.(report));
});
process.on("disconnect", () => process.exit());
