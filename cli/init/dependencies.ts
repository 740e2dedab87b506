import { existsSync } from "node:fs";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { KeelsonError } from "../../internal/errors.ts";
import manifest from "../../package.json" with { type: "json" };
import { printToStderr } from "../stdio.ts";
import type { PackageManager } from "./options.ts";
import { runTool } from "./run-tool.ts";
import { workspaceRoot } from "./workspace.ts";

type Project = Partial<Record<"dependencies" | "devDependencies", Readonly<Record<string, string>>>>;

/** Installs what a project's package.json lists, and updates its lock file. */
export async function install(
  folder: string,
  packageManager: PackageManager,
  signal: AbortSignal,
): Promise<void> {
  printToStderr(`Installing the dependencies with ${packageManager}`);
  const root = workspaceRoot(folder) ?? folder;
  // In CI, pnpm would refuse to change the lock file.
  const options = packageManager === "pnpm" ? ["--no-frozen-lockfile"] : [];
  // In a workspace's member, Yarn 1 looks for tarballs in the wrong folder.
  await runTool([packageManager, "install", ...options], packageManager === "yarn" ? root : folder, signal);
  if (root === folder || [folder, root].some((each) => existsSync(join(each, "node_modules/keelson"))))
    return;
  throw new KeelsonError(
    "KEELSON_INVALID_INPUT",
    `Cannot install the project: the workspace "${root}" did not put keelson into node_modules`,
    { fix: "Add the project's folder to the workspace. With Yarn, also set nodeLinker: node-modules" },
  );
}

/** Sets the specifier of keelson in an existing package.json, and adds the peers that every project needs. */
export async function addKeelson(folder: string, getSource: () => Promise<string>): Promise<void> {
  const { project, indent } = await readProject(folder);
  const listed = { ...project.dependencies, ...project.devDependencies };
  const { cdk8s, constructs } = manifest.peerDependencies;
  const peers = Object.entries({ cdk8s, constructs }).filter(([name]) => !(name in listed));
  const section = project.devDependencies?.["keelson"] === undefined ? "dependencies" : "devDependencies";
  project[section] = { ...project[section], ...Object.fromEntries(peers), keelson: await getSource() };
  await writeFile(join(folder, "package.json"), `${JSON.stringify(project, undefined, indent)}\n`);
}

export async function listsKeelson(folder: string): Promise<boolean> {
  const { project } = await readProject(folder);
  return "keelson" in { ...project.dependencies, ...project.devDependencies };
}

async function readProject(folder: string): Promise<{ project: Project; indent: string }> {
  const path = join(folder, "package.json");
  try {
    const text = await readFile(path, "utf8");
    return { project: JSON.parse(text) as Project, indent: /^[ \t]+/m.exec(text)?.[0] ?? "  " };
  } catch (cause) {
    throw new KeelsonError(
      "KEELSON_INVALID_INPUT",
      `Cannot read "${path}": it is missing or not valid JSON`,
      {
        fix: "Correct the file. To create a new project, leave out --package-only",
        cause,
      },
    );
  }
}
