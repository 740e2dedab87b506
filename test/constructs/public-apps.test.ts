import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { mkdtemp, readdir, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { parseAllDocuments } from "yaml";
import { assertGolden } from "../support/harness/golden.ts";
import { findRestricted, type Pod } from "../support/constructs/pod-security.ts";

const folder = join(import.meta.dirname, "../../examples/public-apps");

describe("A well-known app, written with the constructs", () => {
  const passwords = { REDIS_PASSWORD: "a", MYSQL_PASSWORD: "b" };

  for (const name of [
    "guestbook",
    "online-boutique",
    "podinfo",
    "prometheus",
    "redis",
    "voting-app",
    "wordpress",
  ]) {
    it(`${name} needs no escape hatch, has no findings, and Pod Security restricted admits it`, async () => {
      const source = await readFile(join(folder, `${name}.ts`), "utf8");
      assert.doesNotMatch(source, /\b(patch|patches|jsonPatch|strategicPatch|RawObject|ApiObject)\b/);

      const { objects, text, warnings } = await synthesize(name, passwords);

      assert.equal(warnings, "");
      const pods = objects.flatMap(({ spec }) => spec?.template?.spec ?? []);
      assert.ok(pods.length > 0);
      for (const pod of pods) {
        assert.deepEqual(findRestricted(pod), []);
        for (const { securityContext } of pod.containers ?? [])
          assert.ok(Number(securityContext?.["runAsUser"]) > 0, "an image without a numeric user needs one");
      }
      if (["prometheus", "redis", "wordpress"].includes(name)) assertGolden(`public-apps/${name}.yaml`, text);
    });
  }

  it("reports the key of an unset password", async () => {
    await assert.rejects(synthesize("wordpress", {}), /data\.password: the value is undefined/);
  });
});

interface Rendered {
  readonly spec?: { readonly template?: { readonly spec?: Pod } };
}

/** What an example writes when it runs as its first lines say. */
async function synthesize(
  name: string,
  variables: Readonly<Record<string, string>>,
): Promise<{ readonly objects: readonly Rendered[]; readonly text: string; readonly warnings: string }> {
  const out = await mkdtemp(join(tmpdir(), "keelson-public-app-"));
  try {
    const { PATH, NODE_COMPILE_CACHE } = process.env;
    const { stderr } = await promisify(execFile)(
      process.execPath,
      ["--conditions=keelson-source", join(folder, `${name}.ts`)],
      { env: { PATH, NODE_COMPILE_CACHE, ...variables, CDK8S_OUTDIR: out } },
    );
    const files = (await readdir(out)).filter((file) => file.endsWith(".yaml"));
    const text = (await Promise.all(files.map((file) => readFile(join(out, file), "utf8")))).join("---\n");
    const objects = parseAllDocuments(text).map((each) => each.toJS() as Rendered);
    return { objects, text, warnings: stderr };
  } finally {
    await rm(out, { recursive: true, force: true });
  }
}
