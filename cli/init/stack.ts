import { randomBytes } from "node:crypto";
import { existsSync } from "node:fs";
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { homedir } from "node:os";
import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { KeelsonError } from "../../internal/errors.ts";
import { backendEnvironment, hasPassphrase, passphraseFile } from "../../stacks/pulumi-cli/login.ts";
import type { PulumiRunner } from "../../stacks/pulumi-cli/runner.ts";
import { openState } from "../../stacks/state/state-folder.ts";
import { preparePulumi } from "../stack/prepare-pulumi.ts";
import type { SshKey } from "./ssh-key.ts";

export interface NewStack {
  /** Without credentials or other parameters. */
  readonly backend: string;
  /** Undefined if the user or Pulumi Cloud has the key to the stack's secrets. */
  readonly passphraseFile: string | undefined;
}

/**
 * Creates and selects a stack in the user's backend, and stores the SSH key in it. A user without a backend is logged
 * in to the local one, so that `pulumi` finds the stack too.
 */
export async function setUpStack(
  folder: string,
  name: string,
  key: SshKey | undefined,
  signal: AbortSignal,
): Promise<NewStack> {
  const state = await openState();
  const hasOwnPassphrase = hasPassphrase();
  const local = pathToFileURL(homedir()).href;
  const backendEnv = await backendEnvironment(folder, state, process.env, local);
  Object.assign(process.env, backendEnv);
  const env = process.env["PULUMI_BACKEND_URL"] === undefined ? state.env : process.env;
  const backend = env["PULUMI_BACKEND_URL"] ?? local;
  const needsPassphrase = !hasPassphrase(env) && !/^https?:/.test(backend);
  if (needsPassphrase) await generatePassphrase(await passphraseFile(folder, state), folder, name);

  const pulumi = (await preparePulumi(folder, signal))();
  if (backendEnv["PULUMI_BACKEND_URL"] === local) await pulumi.read(["login", local]);
  await createStack(pulumi, name);
  if (key) await pulumi.read(["config", "set", "--secret", "sshKey", "--stack", name], { input: key.text });
  return {
    backend: backend.replace(/(?<=\/\/)[^/]*@|\?.*/g, ""),
    passphraseFile: hasOwnPassphrase ? undefined : env["PULUMI_CONFIG_PASSPHRASE_FILE"],
  };
}

async function generatePassphrase(path: string, folder: string, stack: string): Promise<void> {
  if (existsSync(path)) return;
  const config = join(folder, `Pulumi.${stack}.yaml`);
  if (existsSync(config) && /^encryptionsalt:/m.test(await readFile(config, "utf8"))) {
    throw new KeelsonError(
      "KEELSON_INVALID_INPUT",
      `Cannot create the stack "${stack}": "${config}" is encrypted with a passphrase that is not set`,
      { fix: "Set PULUMI_CONFIG_PASSPHRASE, or choose another name with --stack" },
    );
  }
  await mkdir(dirname(path), { recursive: true, mode: 0o700 });
  await writeFile(path, randomBytes(32).toString("hex"), { mode: 0o600, flag: "wx", flush: true });
}

/** Only an interrupted setup is resumed. Any other stack may belong to another project of the same name, whose clusters the new program would delete. */
async function createStack(pulumi: PulumiRunner, name: string): Promise<void> {
  const stacks = JSON.parse(await pulumi.read(["stack", "ls", "--json"])) as readonly {
    readonly name: string;
    readonly current: boolean;
    readonly resourceCount?: number;
  }[];
  const existing = stacks.find((stack) => stack.name === name);
  if (existing && (!existing.current || (existing.resourceCount ?? 0) > 0)) {
    throw new KeelsonError(
      "KEELSON_INVALID_INPUT",
      `Cannot create the stack "${name}": a project of this name already has that stack`,
      { fix: "Choose another name with --stack, or change the project's name in Pulumi.yaml" },
    );
  }
  if (!existing) await pulumi.read(["stack", "init", name, "--non-interactive"]);
}
