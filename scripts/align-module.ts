// Pins Go modules to the libraries of the default Kubernetes version, so that Go compiles those only once:
//   sh scripts/with-node.sh scripts/align-module.ts [MODULE…]
// Without a name, it updates every module that has been aligned before.
import { execFileSync } from "node:child_process";
import { defaultKubernetes } from "../clusters/kubernetes-versions.ts";
import { moduleDirectory } from "../internal/toolchain/go-module.ts";
import { alignedModules, controllerRuntime, goBuilds } from "./kubernetes/go-modules.ts";

interface Pin {
  readonly path: string;
  readonly version: string;
  readonly replacement?: string | undefined;
}

/** The output of `go mod edit -json`. */
interface GoMod {
  readonly Require: readonly { Path: string }[];
  readonly Exclude?: readonly { Path: string; Version: string }[] | null;
  readonly Replace?: readonly { Old: { Path: string } }[] | null;
}

const libraries: readonly Pin[] = [
  ...importedModules(`kubernetes/${defaultKubernetes}`, ["k8s.io/kubernetes/cmd/kube-apiserver"]),
  controllerRuntime,
];
const named = process.argv.slice(2);
for (const module of named.length > 0 ? named : alignedModules()) align(module);

/**
 * Go's build cache is keyed by the required version even if it is replaced. So the later versions that other
 * dependencies require are excluded, until Go selects the pinned ones.
 */
function align(module: string): void {
  const builds = goBuilds().filter((build) => build.module === module);
  const packages = builds.flatMap((build) => Object.values(build.packages));
  if (packages.length === 0) throw new Error(`Cannot align "${module}": no artifact is built from it`);
  const { Exclude, Replace, Require } = JSON.parse(go(module, ["mod", "edit", "-json"]).join("")) as GoMod;
  const used = new Set(Require.map(({ Path }) => Path));
  let edits = [
    ...(Exclude ?? []).map(({ Path, Version }) => `-dropexclude=${Path}@${Version}`),
    ...(Replace ?? [])
      .filter(({ Old }) => Old.Path.startsWith("k8s.io/"))
      .map(({ Old }) => `-dropreplace=${Old.Path}`),
  ];
  do {
    const pins = libraries.filter(({ path }) => used.has(path));
    go(module, ["mod", "edit", ...edits, ...pins.flatMap(editsFor)]);
    const others = importedModules(module, ["-mod=mod", ...packages]).filter(({ path, version }) =>
      libraries.some((pin) => pin.path === path && pin.version !== version),
    );
    // A library that go.mod did not list may only be too old, which its pin fixes. Excluding it as well does no harm.
    for (const { path } of others) used.add(path);
    edits = others.map(({ path, version }) => `-exclude=${path}@${version}`);
  } while (edits.length > 0);
  process.stdout.write(`Aligned ${module} with Kubernetes ${defaultKubernetes}\n`);
}

function editsFor({ path, version, replacement }: Pin): readonly string[] {
  return [
    `-require=${path}@${version}`,
    replacement === undefined ? `-dropreplace=${path}` : `-replace=${path}=${path}@${replacement}`,
  ];
}

/** The modules that packages import, directly or not, in the versions that Go selects. */
function importedModules(module: string, args: readonly string[]): readonly Pin[] {
  const format = "{{with .Module}}{{.Path}} {{.Version}}{{with .Replace}} {{.Version}}{{end}}{{end}}";
  return [...new Set(go(module, ["list", "-deps", "-f", format, ...args]))].map((line) => {
    const [path = "", version = "", replacement] = line.split(" ");
    return { path, version, replacement };
  });
}

/** The lines that `go` prints in a module. */
function go(module: string, args: readonly string[]): readonly string[] {
  const env = { ...process.env, CGO_ENABLED: "0", GOOS: "linux", GOTOOLCHAIN: "local" };
  const options = { cwd: moduleDirectory(module), env, encoding: "utf8", maxBuffer: 1024 ** 3 } as const;
  return execFileSync("go", args, options).trim().split("\n");
}
