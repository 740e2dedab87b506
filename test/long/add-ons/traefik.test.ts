import assert from "node:assert/strict";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { execute } from "../../../internal/toolchain/execute.ts";
import { extraImageRecipe } from "../../../internal/toolchain/image-recipes.ts";
import { resolveArtifact } from "../../../internal/toolchain/resolve.ts";
import { settings } from "../../../internal/toolchain/settings.ts";
import {
  assertRolloutSucceeds,
  itSwitchesIssuers,
  itFailsOver,
  itRoutes,
} from "../../support/platform/gateway-contract.ts";
import { describeLong } from "../../support/harness/long.ts";
import { api, PlatformLab, query } from "../../support/platform/platform-lab.ts";

/** docs/reference/limits.md explains these known failures. */
const failing = [
  "GatewayInvalidParametersRef",
  "GatewayListenerUnsupportedProtocol",
  "HTTPRouteMultipleGateways",
  "HTTPRouteNoBackendRefs",
];

describeLong('Traefik on two workers, with all add-ons deployed by the "objects" engine', () => {
  const lab = new PlatformLab("objects", { workers: 2, engine: "objects", images: ["echo-basic"] });

  it("has rollouts, metrics and logs", async () => {
    await lab.expectBody(api, /api-release-primary/, 180);
    await lab.expectBody(query("kube_node_info"), /w2/, 120);
    await lab.expectBody("http://logs.example.com/select/logsql/query?query=podinfo", /Starting podinfo/);
  });

  itRoutes(lab);
  itFailsOver(lab);

  it("rolls out a good version with blueGreen without a failed request", async () => {
    await assertRolloutSucceeds(lab, "blueGreen");
  });

  itSwitchesIssuers(lab);

  // These come last, because the suite's pods and Gateways stay in the cluster. The known failures run apart: one of them
  // has a Gateway that is never accepted, and other tests wait until all Gateways of its namespace are.
  it("passes the core Gateway API conformance tests, except for its known failures", async () => {
    const { passed, failed, errors } = await runConformance(lab, `-skip-tests=${failing.join()}`);

    assert.deepEqual(failed, [], errors);
    assert.equal(passed.length, 33, errors);
  });

  it("still has its known failures", async () => {
    const only = `-test.run=Conformance/^(${failing.join("|")})$`;
    // By default, the suite waits three minutes for each status that Traefik does not write.
    const patience = "-timeout-config-overrides=GatewayMustHaveCondition:30";

    const { failed, errors } = await runConformance(lab, only, patience);

    assert.deepEqual(failed.toSorted(), failing, errors);
  });
});

/** Runs the core tests of the profile GATEWAY-HTTP, and returns their names by result. */
async function runConformance(
  { kubeconfig }: PlatformLab,
  ...flags: readonly string[]
): Promise<{ passed: readonly string[]; failed: readonly string[]; errors: string }> {
  const { directory } = await resolveArtifact(extraImageRecipe("echo-basic").artifact, settings());
  const folder = await mkdtemp(join(tmpdir(), "conformance-"));
  const env = { KUBECONFIG: join(folder, "kubeconfig") };
  await writeFile(env.KUBECONFIG, kubeconfig, { mode: 0o600 });
  const core = ["-conformance-profiles=GATEWAY-HTTP", "-supported-features=Gateway,HTTPRoute,ReferenceGrant"];
  const args = ["-test.v", "-gateway-class=gateway", "-cleanup-base-resources=false", ...core, ...flags];

  const { stdout, tail } = await execute(join(directory, "suite"), args, { env });
  await rm(folder, { recursive: true });

  const named = (verdict: string): readonly string[] =>
    stdout.match(new RegExp(`(?<=--- ${verdict}: Conformance/)\\w+(?= )`, "g")) ?? [];
  const errors = [...(stdout.match(/^\s+(Error|Test|Messages):.*|.*timeout while waiting.*/gm) ?? []), tail];
  return { passed: named("PASS"), failed: named("FAIL"), errors: errors.join("\n") };
}
