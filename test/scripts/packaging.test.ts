import assert from "node:assert/strict";
import { existsSync, globSync, readFileSync } from "node:fs";
import { mkdir, mkdtemp, realpath, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { build } from "esbuild";
import { schemaVersions, supportedMinors } from "../../clusters/kubernetes-versions.ts";
import manifest from "../../package.json" with { type: "json" };
import { bundleProvider } from "../../scripts/packaging/bundle-library.ts";
import { builtPath, bundledPackages } from "../../scripts/packaging/bundle.ts";
import { requireInstalledImports } from "../../scripts/packaging/declarations.ts";
import { embeddedWorks } from "../../scripts/packaging/embedded-works.ts";
import {
  exportedEntryPoints,
  libraryEntryPoints,
  providerEntryPoint,
} from "../../scripts/packaging/entry-points.ts";
import { renderNotices } from "../../scripts/packaging/notices.ts";
import { readPackages } from "../../scripts/packaging/npm-packages.ts";
import { renderSbom } from "../../scripts/packaging/sbom.ts";
import { awsChain } from "../../stacks/provider/build.ts";
import { currentArtifacts } from "../../internal/toolchain/current-artifacts.ts";

const root = join(import.meta.dirname, "../..");
const installed = (...names: readonly string[]): readonly string[] =>
  names.map((name) => join(root, "node_modules", name));

describe("Packaging", () => {
  let folder: string;

  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), "keelson-packaging-"));
  });
  afterEach(async () => {
    await rm(folder, { recursive: true });
  });

  async function put(path: string, text: string): Promise<void> {
    await mkdir(dirname(join(folder, path)), { recursive: true });
    await writeFile(join(folder, path), text);
  }

  describe("the provider's bundle", () => {
    it("keeps the URL of each module that loads a shell file, wherever its lines are wrapped", async () => {
      const dist = await realpath(folder);
      const modules = Array.from({ length: 200 }, (_, index) => `bootstrap/m${index}.ts`);
      const module = 'import { shellFile } from "./loader.ts"; export default shellFile(import.meta.url);';
      const main = modules.map((path, index) => `export { default as m${index} } from "../../${path}";`);
      await put("bootstrap/loader.ts", "export const shellFile = (url) => url;");
      // Statements of different lengths move the URLs across the columns of a line.
      for (const [index, path] of modules.entries())
        await put(path, `JSON.parse("1${"0".repeat(index)}"); ${module}`);
      await put(`${awsChain}.ts`, "");
      await put(`${providerEntryPoint}.ts`, main.join("\n"));

      const { files } = await bundleProvider(dist);

      await put(`${providerEntryPoint}.mjs`, files.get(`${providerEntryPoint}.js`) ?? "");
      const urls = (await import(join(dist, `${providerEntryPoint}.mjs`))) as Record<string, string>;
      assert.deepEqual(
        Object.values(urls).sort(),
        modules.map((path) => pathToFileURL(join(dist, builtPath(path))).href).sort(),
      );
    });
  });

  describe("entry points", () => {
    const exported = Object.entries(manifest.exports).flatMap(([name, target]) =>
      typeof target === "string" ? [] : [{ name: name.slice("./".length), target }],
    );

    it("include every cloud folder, the types of every Kubernetes minor, and the CLI", () => {
      const expected = [
        ...globSync("stacks/clouds/*/doctor.ts", { cwd: root }).map((path) => `${dirname(path)}/index`),
        ...supportedMinors.map((minor) => `constructs/kubernetes/types-${minor}`),
        "stacks/clouds/aws/index",
        "cli/main",
      ];
      const all = [...exportedEntryPoints, ...libraryEntryPoints];

      assert.deepEqual(
        expected.filter((name) => !all.includes(name)),
        [],
      );
      assert.deepEqual(
        all.filter((name) => !existsSync(join(root, `${name}.ts`))),
        [],
      );
    });

    it("export the files that their sources are built into", () => {
      for (const { name, target } of exported) {
        const stem = target["keelson-source"].slice("./".length, -".ts".length);
        const expected = {
          types: `./dist/types/${stem}.d.ts`,
          ...(name.startsWith("constructs") && { require: `./dist/commonjs/${stem}.js` }),
          default: `./dist/${stem}.js`,
        };

        assert.deepEqual(target, { "keelson-source": `./${stem}.ts`, ...expected }, name);
      }
    });

    it("have the same types in typesVersions, for projects that ignore exports", () => {
      const mappings: Readonly<Record<string, readonly string[]>> = manifest.typesVersions["*"];
      for (const { name, target } of exported) {
        const last = name.slice(name.lastIndexOf("/") + 1);
        const [mapped] = mappings[name] ?? mappings[`${dirname(name)}/*`] ?? [];

        assert.equal(mapped?.replace("*", last), target.types, name);
      }
    });

    it("must not expose the types of a bundled package", () => {
      requireInstalledImports("a.d.ts", '/** import { x } from "keelson/stacks"; */\nimport "cdk8s";');

      assert.throws(() => {
        requireInstalledImports("a.d.ts", "import { z } from 'zod';");
      }, /Cannot ship a\.d\.ts: .*"zod"/);
    });
  });

  it("ships no Go module that only tests use", () => {
    const used = currentArtifacts().flatMap((each) =>
      "build" in each ? each.build.module.split("/", 1) : [],
    );
    const shipped = globSync("*", { cwd: join(root, "internal/toolchain/modules") });

    assert.deepEqual(
      shipped.filter((name) => !used.includes(name)),
      [],
    );
  });

  it("counts a package as bundled only if some of its code is in the output", async () => {
    for (const name of ["@scope/used", "unused"]) {
      await put(`node_modules/${name}/package.json`, JSON.stringify({ type: "module", sideEffects: false }));
      await put(`node_modules/${name}/index.js`, "export const value = Math.random();");
    }
    await put("main.js", 'export { value } from "@scope/used"; import "unused";');

    const { metafile } = await build({
      entryPoints: [join(folder, "main.js")],
      bundle: true,
      write: false,
      metafile: true,
      logLevel: "silent",
    });

    assert.deepEqual(
      bundledPackages(metafile).map((path) => path.split("node_modules/")[1]),
      ["@scope/used"],
    );
  });

  describe("third-party notices", () => {
    it("name the license of a package that uses npm's old field, once, with its text", () => {
      const notices = renderNotices(readPackages(root, installed("ssh2", "ssh2")), []);

      assert.deepEqual(notices.match(/^ssh2 .*/gm), [`ssh2 ${manifest.devDependencies.ssh2} (MIT)`]);
      assert.match(notices, /Copyright Brian White/);
    });

    it("credit embedded CRDs, Kubernetes' schemas and the kstatus rules", () => {
      const notices = renderNotices([], embeddedWorks(root));

      const credited = [
        ...schemaVersions.map((version) => `k8s.io/kubernetes ${version} (Apache-2.0)`),
        "github.com/cert-manager/cert-manager 1.",
        "github.com/external-secrets/external-secrets ",
        "github.com/fluxcd/flagger ",
        "github.com/projectcontour/contour ",
        "go.universe.tf/metallb ",
        "sigs.k8s.io/cli-utils ",
        "sigs.k8s.io/gateway-api ",
        "This product includes software developed at CoreOS",
      ];
      assert.deepEqual(
        credited.filter((text) => !notices.includes(`\n${text}`)),
        [],
      );
      assert.match(notices, /traefik\/v3 \S+ \(MIT\)\n\n.*\n\nThe MIT License[^]*Traefik Labs/);
    });

    it("find the CRDs of a new add-on, and require the text of another license than Apache-2.0", async () => {
      await put("platform/new/crds.ts", "// Generated by a script from example.org/new 1.2.3 (Apache-2.0).");
      assert.match(renderNotices([], embeddedWorks(folder)), /^example\.org\/new 1\.2\.3 \(Apache-2\.0\)$/m);

      await put("platform/new/crds.ts", "// Generated by a script from example.org/new 1.2.3 (MIT).");
      assert.throws(() => embeddedWorks(folder), /copy its MIT license to .*example\.org_new\.txt/);
    });

    it("fail the build for a package without a license", async () => {
      await put("package-lock.json", JSON.stringify({ packages: {} }));
      await put("node_modules/odd/package.json", JSON.stringify({ name: "odd", version: "1.0.0" }));

      assert.throws(
        () => readPackages(folder, [join(folder, "node_modules/odd")]),
        /odd 1\.0\.0: it declares no license/,
      );
    });
  });

  describe("the SBOM", () => {
    interface Sbom {
      readonly components: readonly { readonly "bom-ref": string; readonly purl?: string }[];
    }
    const render = (): Sbom =>
      JSON.parse(renderSbom(readPackages(root, installed("@grpc/grpc-js")), embeddedWorks(root))) as Sbom;

    it("identifies an npm package by its package URL and the digest in the lock file", () => {
      const version = manifest.devDependencies["@grpc/grpc-js"];
      const lock = readFileSync(join(root, "package-lock.json"), "utf8");
      const digest = /"node_modules\/@grpc\/grpc-js": \{[^}]*?"sha512-([^"]+)"/.exec(lock)?.[1] ?? "";

      assert.partialDeepStrictEqual(render().components[0], {
        name: "@grpc/grpc-js",
        version,
        purl: `pkg:npm/%40grpc/grpc-js@${version}`,
        licenses: [{ expression: "Apache-2.0" }],
        hashes: [{ alg: "SHA-512", content: Buffer.from(digest, "base64").toString("hex") }],
      });
    });

    it("is a CycloneDX document in which keelson depends on each component once", () => {
      const sbom = render();
      const refs = [...new Set(sbom.components.map((each) => each["bom-ref"]))];

      assert.equal(refs.length, 1 + embeddedWorks(root).length);
      assert.partialDeepStrictEqual(sbom, {
        bomFormat: "CycloneDX",
        specVersion: "1.6",
        dependencies: [{ ref: `pkg:npm/keelson@${manifest.version}`, dependsOn: refs }],
      });
    });
  });
});
