// Builds the package into dist/: a few bundled files, a CommonJS copy of the constructs, and the declarations.
import { chmodSync, cpSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { yamlParser, yamlParserPath } from "../internal/toolchain/source-build/language-host.ts";
import { bundleCode } from "./packaging/bundle-constructs.ts";
import { bundleLibrary, bundleProvider } from "./packaging/bundle-library.ts";
import type { Files } from "./packaging/bundle.ts";
import { constructEntryPoints } from "./packaging/construct-entry-points.ts";
import { bundleDeclarations, compileDeclarations } from "./packaging/declarations.ts";
import { embeddedWorks } from "./packaging/embedded-works.ts";
import { exportedLibraryEntryPoints } from "./packaging/entry-points.ts";
import { renderNotices } from "./packaging/notices.ts";
import { readPackages } from "./packaging/npm-packages.ts";
import { renderSbom } from "./packaging/sbom.ts";
import { productShellFiles } from "./packaging/shell-files.ts";

const root = join(import.meta.dirname, "..");
const dist = join(root, "dist");

rmSync(dist, { recursive: true, force: true });
const packages = readPackages(root, await writeCode());
await writeDeclarations(join(dist, "types"));
// Node and TypeScript read these folders as CommonJS, although the package has `"type": "module"`. Both module formats
// can import CommonJS declarations. With a copy for each, classes and unique symbols would be incompatible with their twins.
for (const folder of ["commonjs", "types"])
  writeFileSync(join(dist, folder, "package.json"), '{ "type": "commonjs" }\n');
const works = embeddedWorks(root);
writeFileSync(join(dist, "THIRD-PARTY.txt"), renderNotices(packages, works));
writeFileSync(join(dist, "sbom.cdx.json"), renderSbom(packages, works));
cpSync(join(root, "internal/toolchain/modules"), join(dist, "internal/toolchain/modules"), {
  recursive: true,
});
for (const path of productShellFiles(root)) cpSync(join(root, path), join(dist, path));
cpSync(yamlParserPath(), join(dist, "internal/toolchain/source-build", yamlParser));
const launcher = join(dist, "stacks/provider/bin/pulumi-resource-keelson");
cpSync(join(root, "scripts/packaging/provider-launcher.sh"), launcher);
chmodSync(launcher, 0o755);

/** Returns the folders of the bundled npm packages. */
async function writeCode(): Promise<readonly string[]> {
  const bundles = [
    [".", await bundleLibrary(root)],
    [".", await bundleProvider(root)],
    ["constructs", await bundleCode(join(root, "constructs"), "esm")],
    ["commonjs/constructs", await bundleCode(join(root, "constructs"), "cjs")],
  ] as const;
  for (const [folder, { files }] of bundles) write(join(dist, folder), files);
  return bundles.flatMap(([, bundle]) => bundle.packages);
}

/** The constructs' declarations are bundled apart, so that they need neither Pulumi's types nor Node's. */
async function writeDeclarations(folder: string): Promise<void> {
  const constructs = join(folder, "constructs");
  const entryPoints = [
    ...exportedLibraryEntryPoints,
    ...constructEntryPoints.map((name) => `constructs/${name}`),
  ];
  write(folder, compileDeclarations(root, entryPoints));
  const ofLibrary = await bundleDeclarations(folder, exportedLibraryEntryPoints, constructs);
  const ofConstructs = await bundleDeclarations(constructs, constructEntryPoints);
  rmSync(folder, { recursive: true });
  write(folder, ofLibrary);
  write(constructs, ofConstructs);
}

function write(folder: string, files: Files): void {
  for (const [name, text] of files) {
    const path = join(folder, name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text);
  }
}
