import assert from "node:assert/strict";
import * as bootstrap from "../../../bootstrap/index.ts";
import { isReady, watchWithKubeconfig } from "../kube/kubeconfig-watch.ts";
import type { HaFleet } from "./ha-fleet.ts";

const kubectl = "kubectl --kubeconfig /etc/kubernetes/admin.conf";

/** Rotates the CAs and keys of a running cluster with these control plane hosts. */
export function itRotatesItsKeys(runningFleet: () => HaFleet, planes: readonly string[]): void {
  let fleet: HaFleet;
  let balancing: ReturnType<typeof setInterval>;

  before(() => {
    fleet = runningFleet();
  });

  after(() => {
    clearInterval(balancing);
  });

  /** Sends connections only to API servers that are ready, as any load balancer would. */
  function balance(): void {
    balancing = setInterval(() => {
      void Promise.all(
        planes.map(async (each) => ((await isReady(fleet.host(each).nodeAddress)) ? [each] : [])),
      ).then((ready) => {
        if (ready.flat().length > 0) fleet.serve(ready.flat());
      });
    }, 300);
  }

  it("are rotated, and the old ones dropped, while the API stays available", async function () {
    this.timeout(2_400_000);
    const former = (await fleet.apply(planes)).state;
    balance();
    const watch = await watchWithKubeconfig(former.kubeconfig);
    fleet.identity = await bootstrap.rotateIdentity(fleet.identity);

    const onIntent = ({ host, what }: bootstrap.Intent): void => {
      console.log(`${process.uptime().toFixed(1)} ${host}: ${what.slice(0, 80)}`);
    };

    const exchanged = await fleet.apply(planes, { onIntent });
    watch.trust(exchanged.state.kubeconfig);
    const dropped = await fleet.apply(planes, { onIntent });
    watch.trust(dropped.state.kubeconfig);

    const { asked, failures, longestSilenceMs } = await watch.end();
    console.log(`asked ${asked} times, ${failures.length} failed, longest silence ${longestSilenceMs} ms`);
    assert.ok(longestSilenceMs < 5000, [...new Set(failures)].join("\n"));
    assert.deepEqual((await fleet.apply(planes)).intents, []);
    const trusted = await fleet.run(
      "cp1",
      `${kubectl} -n kube-system get configmap extension-apiserver-authentication -o jsonpath='{.data.client-ca-file}{.data.requestheader-client-ca-file}'`,
    );
    assert.equal(trusted, fleet.identity.ca.certificate + fleet.identity.frontProxyCa.certificate);
  });
}
