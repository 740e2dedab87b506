import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { succeed } from "../harness/command.ts";
import type { IncidentLab } from "./lab.ts";
import type { Incident } from "./story.ts";

const guide = new URL("../../../docs/guides/troubleshooting.md", import.meta.url);

// Read on loading, because CI loads the long tests but does not run them.
const [deployOne] =
  /^npx keelson up --only .*/m.exec(readFileSync(guide, "utf8")) ??
  assert.fail("the guide has no such command");

export const crashingApp: Incident = {
  title: "a crashing app",
  async start(lab) {
    lab.program.isBillingBroken = true;
    const { exitCode, output } = await lab.up();
    assert.notEqual(exitCode, 0, output);
    return { kind: "app", where: "app billing" };
  },
  failure: /KEELSON_RELEASE_FAILED/,
  // Whether a failed run makes its deletions depends on Pulumi's language host.
  async afterSwap(lab, { output }) {
    assert.match(await lab.kubectl(`get node ${lab.program.worker}`), / Ready /);
    const [, command = ""] = /`(pulumi up --exclude [^`]+)`/.exec(output) ?? assert.fail(output);
    succeed(await lab.type(`${command} --yes`));
    await lab.assertNodes();
  },
  tests: {
    "the guide's command deploys a single Workload": async (lab) => {
      lab.program.release += 1;

      succeed(await lab.type(`${deployOne} --yes`));

      await lab.assertShopAnswers();
    },
  },
  evidence: /listen tcp.*none/,
  async follow(lab, { fix }) {
    assert.match(fix, /previous/);
    await revert(lab);
    assert.doesNotMatch(await lab.kubectl("-n billing get deployment api -o jsonpath={..env}"), /none/);
  },
  undo: revert,
};

/** The database that the hotfix's own migration uses has lost one of its two replicas. */
export const degradedDependency: Incident = {
  title: "a degraded dependency",
  async start(lab) {
    const place = await lab.kubectl("-n shop get pod db-1 -o 'jsonpath={.spec.nodeName} {.status.podIP}'");
    const [node = "", address = ""] = place.split(" ");
    // The NetworkPolicy admits the pod's own node.
    const request = String.raw`printf "POST /readyz/disable HTTP/1.0\r\n\r\n" >&3`;
    await lab.stack.run(node, `bash -c 'exec 3<>/dev/tcp/${address}/9898; ${request}; cat <&3'`);
    await lab.kubectl("-n shop wait pod db-1 --for=condition=Ready=false --timeout=50s");
    return { kind: "dependency", where: "app shop" };
  },
  evidence: /Readiness probe failed.*503/,
  async follow(lab, cause) {
    assert.match(await lab.kubectl("-n shop get pod db-1"), / 0\/1 /);
    await lab.takeNextStep(cause);
  },
  undo: (lab) => lab.kubectl("-n shop delete pod db-1"),
};

async function revert(lab: IncidentLab): Promise<void> {
  lab.program.isBillingBroken = false;
  succeed(await lab.up());
}
