import assert from "node:assert/strict";
import { globSync } from "node:fs";
import { join } from "node:path";
import { ApiObject, Chart, YamlOutputType } from "cdk8s";
import { App } from "../../../constructs/index.ts";
import { valueAt } from "../../../internal/kube/model/fields.ts";
import { yamlSafeJson } from "../../../internal/validation/yaml-safe-json.ts";
import { yamlText } from "../../../internal/validation/yaml-text.ts";
import { awkwardStrings } from "../../support/harness/awkward-strings.ts";
import { useFileTrees } from "../../support/harness/file-tree.ts";
import { readWithKubectl } from "../../support/harness/read-with-kubectl.ts";

describe("kubectl reads back every key and value", () => {
  const tree = useFileTrees();
  const spec = { texts: awkwardStrings(1000, 2).map((text) => ({ text, inner: { [text]: [text] } })) };
  const object = { apiVersion: "example.com/v1", kind: "Texts", metadata: { name: "texts" }, spec };

  for (const write of [yamlText, yamlSafeJson]) {
    it(`that ${write.name} writes`, async () => {
      // The comment keeps kubectl from using its JSON parser.
      const folder = tree({ "texts.yaml": `# YAML\n${write(object)}` });

      assert.deepEqual(valueAt(await readWithKubectl(join(folder, "texts.yaml")), "spec"), spec);
    });
  }

  for (const layout of ["FILE_PER_CHART", "FILE_PER_APP", "FOLDER_PER_CHART_FILE_PER_RESOURCE"] as const) {
    it(`that an App writes as ${layout}`, async () => {
      const app = new App({ outdir: tree({}), yamlOutputType: YamlOutputType[layout] });
      new ApiObject(new Chart(app, "shop"), "texts", object);

      app.synth();

      assert.deepEqual(valueAt(await readWithKubectl(globSync(`${app.outdir}/**/*.yaml`)[0]!), "spec"), spec);
    });
  }
});
