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

export interface MigratedStack extends Pick<OpenStack, "stackFlags" | "name"> {
  readonly openPulumi: () => Pick<PulumiRunner, "read" | "run">;
}

/** A stack's state. It is edited with its secrets encrypted, because Pulumi imports it from a file. */
export class StackState {
  /** As they were at the start, with their secrets. */
  readonly resources: readonly StoredResource[];
  readonly #stack: MigratedStack;
  #expected: string;

  private constructor(stack: MigratedStack, encrypted: string, decrypted: string) {
    const { resources } = parseExport(decrypted, "reveal");
    this.resources = resources.map(({ urn, outputs = {} }) => ({ ...parseUrn(urn), outputs }));
    this.#stack = stack;
    this.#expected = encrypted;
  }

  static async open(stack: MigratedStack): Promise<StackState> {
    // In this order, `edit` notices every update that the plan has not seen.
    const encrypted = await exportEncrypted(stack);
    const decrypted = await stack
      .openPulumi()
      .read(["stack", "export", "--show-secrets", ...stack.stackFlags]);
    return new StackState(stack, encrypted, decrypted);
  }

  /** @throws KeelsonError KEELSON_LOCKED if the state has pending operations, which an import would discard */
  assertEditable(): void {
    if (parseExport(this.#expected, "omit").pending.length === 0) return;
    const message = `Cannot migrate stack "${this.#stack.name}": it has pending operations`;
    throw new KeelsonError("KEELSON_LOCKED", message, {
      fix: "If no update is running, resolve them with `pulumi refresh`. Then run the same command again",
    });
  }

  /** @throws KeelsonError KEELSON_LOCKED if the import would discard what another run has recorded */
  async edit(change: (resources: readonly ExportedResource[]) => readonly ExportedResource[]): Promise<void> {
    const { openPulumi, stackFlags, name } = this.#stack;
    this.assertEditable();
    // Pulumi locks the stack only during the import, so the state is read again just before it.
    const current = await exportEncrypted(this.#stack);
    if (!isDeepStrictEqual(parseExport(current, "omit"), parseExport(this.#expected, "omit"))) {
      throw new KeelsonError("KEELSON_LOCKED", `Cannot migrate stack "${name}": another run has changed it`, {
        fix: "Wait for the other run to finish, then run the same command again",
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
