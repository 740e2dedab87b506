// Needs a process of its own with `--conditions=keelson-source`, because it changes the working folder and the environment.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { Socket } from "node:net";
import { dirname, join } from "node:path";
import { mock } from "node:test";
import { pathToFileURL } from "node:url";
import { App } from "cdk8s";
import { Construct } from "constructs";
import { type MockedStack, mockStack } from "keelson/stacks/testing";
import type { Snippet } from "../snippets.ts";
import { projectFiles, stackFor } from "./inputs.ts";

/** What a program declared. */
export interface SnippetResult {
  readonly stack: MockedStack<void>;
  /** The cdk8s apps that the program itself created, not those of its Workloads. */
  readonly apps: readonly App[];
}

/** Mocks cannot serve these: they call a cluster, run Pulumi, or start a policy server or a test runner. */
const needsMore = /from "(keelson\/delivery|@pulumi\/pulumi\/automation.*|@pulumi\/policy|node:test)"/;

/** Whether a program can run under mocks. One that only declares a variable is incomplete. */
export function isRunnable({ text }: Snippet): boolean {
  return !/^declare /m.test(text) && !needsMore.test(text);
}

/** Runs a program under mocks, in a new folder and without the network. Rejects with its first error. */
export async function runSnippet({ text }: Snippet): Promise<SnippetResult> {
  // Its cdk8s apps are found through its top-level variables.
  const names = text.match(/(?<=^(export )?const )\w+/gm) ?? [];
  const folder = newProject(`${text}\nexport const allVariables = [${names.join()}];\n`);
  const [cwd, env] = [process.cwd(), process.env];
  process.chdir(folder);
  process.env = { ...env, PATH: `${import.meta.dirname}/bin:${env["PATH"] ?? ""}`, KEELSON_CACHE: folder };
  const connect = mock.method(Socket.prototype, "connect", () => {
    throw new Error("a program must not use the network under mocks");
  });
  try {
    let apps: readonly App[] = [];
    const stack = await mockStack(async () => {
      const module = (await import(pathToFileURL(join(folder, "index.ts")).href)) as {
        allVariables: unknown[];
      };
      const roots = module.allVariables.flatMap((value) =>
        Construct.isConstruct(value) ? value.node.root : [],
      );
      apps = [...new Set(roots)].filter((root) => root instanceof App);
    }, stackFor(text));
    // Constructs report their errors when they are rendered.
    for (const app of apps) app.synthYaml();
    return { stack, apps };
  } finally {
    connect.mock.restore();
    process.env = env;
    process.chdir(cwd);
    rmSync(folder, { recursive: true });
  }
}

/** The folder is below the checkout, where `keelson/…` and its peers resolve. */
function newProject(program: string): string {
  const parent = join(import.meta.dirname, "../../../.keelson");
  mkdirSync(parent, { recursive: true });
  const folder = mkdtempSync(join(parent, "program-"));
  writeFileSync(join(folder, "index.ts"), program);
  for (const [name, content] of Object.entries(projectFiles)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), JSON.stringify(content));
  }
  return folder;
}
