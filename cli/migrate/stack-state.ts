import { isDeepStrictEqual } from "node:util";
import { KeelsonError } from "../../internal/errors.ts";
import type { PulumiRunner } from "../../stacks/pulumi-cli/runner.ts";
import {
  editExport,
  type ExportedResource,
  parseExport,
} from "../../stacks/pulumi-internals/stack-export.ts";
import type { StoredResource } from "../../stacks/pulumi-internals/stack-state.ts";
import { parseUrn } from "../../stacks/pulumi-internals/urn.ts";
import type { OpenStack } from "../stack/open-stack.ts";
import { withSecretFile } from "../stack/with-secret-file.ts";

export interface MigratedStack extends Pick<OpenStack, "exported" | "stackFlags" | "name"> {
  readonly openPulumi: () => Pick<PulumiRunner, "read" | "run">;
}

/** A stack's state. It is edited with its secrets encrypted, because Pulumi imports it from a file. */
export class StackState {
  /** As they were at the start, with their secrets. */
  readonly resources: readonly StoredResource[];
  readonly #stack: MigratedStack;
  #expected: string;

  private constructor(stack: MigratedStack, encrypted: string) {
    const { resources } = parseExport(stack.exported, "reveal");
    this.resources = resources.map(({ urn, outputs = {} }) => ({ ...parseUrn(urn), outputs }));
    this.#stack = stack;
    this.#expected = encrypted;
  }

  static async open(stack: MigratedStack): Promise<StackState> {
    return new StackState(stack, await exportEncrypted(stack));
  }

  /** @throws KeelsonError KEELSON_LOCKED if the import would discard what another run has recorded */
  async edit(change: (resources: readonly ExportedResource[]) => readonly ExportedResource[]): Promise<void> {
    const { openPulumi, stackFlags, name } = this.#stack;
    const current = await exportEncrypted(this.#stack);
    const found = parseExport(current, "omit");
    if (!isDeepStrictEqual(found, parseExport(this.#expected, "omit"))) {
      throw new KeelsonError("KEELSON_LOCKED", `Cannot migrate stack "${name}": another run has changed it`, {
        fix: "Wait for the other run to finish, then run the same command again",
      });
    }
    if (found.pending.length > 0) {
      throw new KeelsonError("KEELSON_LOCKED", `Cannot migrate stack "${name}": it has pending operations`, {
        fix: "If no update is running, resolve them with `pulumi refresh`. Then run the same command again",
      });
    }
    await withSecretFile(editExport(current, change), (file) =>
      openPulumi().read(["stack", "import", "--file", file, ...stackFlags]),
    );
    this.#expected = await exportEncrypted(this.#stack);
  }
}

function exportEncrypted({ openPulumi, stackFlags }: MigratedStack): Promise<string> {
  return openPulumi().read(["stack", "export", ...stackFlags]);
}
