import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { paths } from "../../../../bootstrap/core/host/paths.ts";
import { versionRecord } from "../../../../bootstrap/nodes/upgrade/version-record.ts";
import { blankView, bundle } from "../../../support/bootstrap/bootstrap.ts";
import { useFileTrees } from "../../../support/harness/file-tree.ts";
import { FakeRunner } from "../../../support/ssh/fake-runner.ts";

describe("the images of a node after an upgrade", () => {
  const tree = useFileTrees();

  /** Runs the last step of an upgrade to 1.35.4 with these images and their digests, and returns the labels that it sets. */
  async function labelsAfter(
    previous: string,
    digests: Readonly<Record<string, string>>,
  ): Promise<readonly string[]> {
    const blank = blankView("worker");
    const file = { ...bundle.files[0]!, kind: "images", role: "node" } as const;
    const files = [
      { ...file, images: ["k8s:5000/proxy:v1.35.4", "dns:1.10"] },
      { ...file, images: ["web:3"], isApp: true },
    ];
    const facts = {
      ...blank.facts,
      owner: { clusterId: "", clusterName: "", nodeName: "w1", role: "worker", kubernetes: previous },
      kubernetes: { ...blank.facts.kubernetes, kubeletConf: true },
      images: { names: Object.keys(digests), archives: [] },
    } as const;
    const runner = new FakeRunner("w1", [[/./, ""]]);
    for (const { work } of versionRecord.plan({ ...blank, facts, bundle: { ...bundle, files } }))
      await work({ runner, signal: new AbortController().signal, log: () => undefined });

    const rows = Object.entries(digests).map(([name, digest]) => `${name}  oci  ${digest}  1 MiB  -\n`);
    const root = tree({ list: `REF TYPE DIGEST SIZE\n${rows.join("")}`, labels: "" });
    const ctr = `ctr() { if [ "$4" = list ]; then cat ${root}/list; else echo "$5=\${6#*=}" >>${root}/labels; fi; }`;
    for (const { stdin } of runner.ran.filter(({ command }) => command.includes("old-images"))) {
      const script = stdin.replaceAll('"$BINARIES_PATH/ctr"', "ctr").replaceAll(paths.run, root);
      execFileSync("sh", ["-c", `${ctr}\n${script}`]);
    }
    return readFileSync(`${root}/labels`, "utf8").split("\n").filter(Boolean);
  }

  it("stay pinned for the new version and the one that ran before, under all names", async () => {
    const labels = await labelsAfter("1.33.2", {
      "k8s:5000/proxy:v1.32.0": "a",
      "k8s:5000/proxy@sha256:a": "a",
      "k8s:5000/proxy:v1.33.2": "b",
      "k8s:5000/proxy@sha256:b": "b",
      "k8s:5000/proxy:v1.34.9": "c",
      "k8s:5000/proxy:v1.35.4": "d",
      "dns:1.7": "e",
      "dns:1.8": "f",
      "dns:1.9": "f",
      "dns:1.10": "g",
      "web:1": "h",
      "web:2": "i",
      "other:1": "j",
    });

    assert.deepEqual(labels, [
      "k8s:5000/proxy:v1.32.0=",
      "k8s:5000/proxy@sha256:a=",
      "k8s:5000/proxy:v1.33.2=pinned",
      "k8s:5000/proxy:v1.34.9=",
      "k8s:5000/proxy:v1.35.4=pinned",
      "dns:1.7=",
      "dns:1.9=pinned",
      "dns:1.10=pinned",
    ]);
  });

  it("are left alone after the first upgrade", async () => {
    assert.deepEqual(await labelsAfter("1.34.9", { "k8s:5000/proxy:v1.34.9": "c", "dns:1.9": "f" }), []);
  });
});
