import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { chmod, copyFile, mkdir, readdir, readFile, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { Layout } from "../../../../internal/toolchain/air-gap/layout.ts";
import { folderEntries, projectFiles } from "../../../../internal/toolchain/air-gap/project-files.ts";
import { SampleBundles } from "../../../support/air-gap/sample-bundle.ts";
import { useFileTrees } from "../../../support/harness/file-tree.ts";

describe("the project and tools of an air-gap bundle", () => {
  const samples = SampleBundles.use();
  const tree = useFileTrees();
  const toolchain = { env: process.env, signal: undefined };

  it("omit what Git ignores, credentials and earlier bundles, unless they are included", async () => {
    const key = samples.keys.key.export({ type: "pkcs8", format: "pem" });
    const root = tree({
      ".gitignore": "node_modules/\ndist/\n*.log\nPulumi.*.yaml\n",
      ...Object.fromEntries(
        ["index.ts", "Pulumi.prod.yaml", "run.log", "dist/a.js", "dist/b.js", ".env", "edge.kubeconfig"].map(
          (name) => [name, ""],
        ),
      ),
      "keys/signing": key,
      "keys/signing.der": samples.keys.key.export({ type: "pkcs8", format: "der" }),
      "public.pem": samples.keys.publicKey,
      "node_modules/ssh/fixture.pem": key,
      "node_modules/keelson/.keelson/cache": "",
    });
    await copyFile((await samples.create()).file, join(root, "old.tar"));
    execFileSync("git", ["init", "-q", root]);

    const { entries, omitted } = await projectFiles(root, [join(root, "dist/a.js")], toolchain);

    assert.deepEqual(omitted, [
      ".env",
      "dist/b.js",
      "edge.kubeconfig",
      "keys/signing",
      "keys/signing.der",
      "old.tar",
      "run.log",
    ]);
    assert.deepEqual(
      entries.flatMap(({ kind, path }) => (kind === "file" ? path.replace("project/", "") : [])),
      [
        ".gitignore",
        "Pulumi.prod.yaml",
        "dist/a.js",
        "index.ts",
        "node_modules/ssh/fixture.pem",
        "public.pem",
      ],
    );
  });

  describe("on a computer without keelson [needs openssl]", () => {
    const deep = `node_modules/${"n".repeat(120)}/index.js`;
    let file: string;

    before(async () => {
      const root = tree({
        "infra/Pulumi.yaml": "name: shop",
        [deep]: "deep\n",
        "node_modules/tool/cli": "#!/bin/sh\necho tool",
      });
      await chmod(join(root, "node_modules/tool/cli"), 0o755);
      await mkdir(join(root, "node_modules/.bin"));
      await symlink("../tool/cli", join(root, "node_modules/.bin/tool"));
      const linked = tree({ "index.js": "linked\n" });
      await symlink(linked, join(root, "node_modules/linked"));
      await symlink(root, join(linked, "back"));
      const tools = tree({
        "plugins/resource-a-v1/pulumi-resource-a": "plugin\n",
        "charts/c.tgz": "chart\n",
      });
      const bundle = { file: "bundles/it's.tar", publicKey: "" };
      const directory = join(root, "infra");
      const { entries } = await projectFiles(root, [], toolchain);
      ({ file } = await samples.create({
        clusters: [{ name: "edge", kubernetes: "1.35.4", extraImages: [], artifacts: { bundle } }],
        architectures: [],
        images: [],
        tools: { entries: folderEntries(tools, "."), versions: {} },
        project: { entries, root, directory, workingDirectory: directory },
      }));
    });

    function shell(cwd: string, script: string): { status: number | null; stdout: string; stderr: string } {
      return spawnSync("sh", ["-ec", script], {
        cwd,
        env: { PATH: process.env["PATH"], HOME: cwd },
        encoding: "utf8",
      });
    }

    it("are unpacked by the script, whose last lines lead to a working shell", async () => {
      const home = tree({ "edge.tar": await readFile(file) });

      const unpacked = shell(home, `tar -xmf edge.tar unpack.sh; sh unpack.sh edge.tar "Bob's edge"`);
      const used = shell(
        home,
        `${unpacked.stdout.replace(/.*\n/, "")}
        tool; cat Pulumi.yaml; echo; cmp "bundles/it's.tar" ~/edge.tar; cat ../${deep} ../node_modules/linked/index.js
        cat ~/.pulumi/plugins/resource-a-v1/pulumi-resource-a ~/.cache/keelson/charts/c.tgz`,
      );

      assert.equal(unpacked.stderr + used.stderr, "");
      assert.equal(used.stdout, "tool\nname: shop\ndeep\nlinked\nplugin\nchart\n");
      assert.match(shell(home, `sh unpack.sh edge.tar "Bob's edge"`).stderr, /it already exists/);
    });

    it("are not unpacked at all if one of their archives has changed", async () => {
      const [bytes, layout] = [await readFile(file), await Layout.open(file)];
      const [, project] = /^ARCHIVES='\w+ (\w+)/m.exec((await layout.file("unpack.sh")).toString())!;
      // gzip does not check the time in its header.
      bytes[layout.members.get(`blobs/sha256/${project!}`)!.start + 4] = 1;
      const home = tree({});
      await writeFile(join(home, "edge.tar"), bytes);

      const { status, stderr } = shell(home, "tar -xmf edge.tar unpack.sh; sh unpack.sh edge.tar edge");

      assert.match(stderr, /is damaged or was changed/);
      assert.deepEqual([status, await readdir(home)], [1, ["edge.tar", "unpack.sh"]]);
    });
  });
});
