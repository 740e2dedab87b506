import { buffer } from "node:stream/consumers";
import { gzipSync } from "node:zlib";
import type { KubeApi } from "../../internal/kube/api.ts";
import { timeOfEvent } from "../../internal/kube/model/event-time.ts";
import { Event, Secret } from "../../internal/kube/model/kinds.ts";
import { writeAtomically } from "../../internal/machines/records.ts";
import { tar } from "../../internal/toolchain/tar.ts";
import { Redactor } from "./redactor.ts";

/** What doctor has read, for someone who has no access to the clusters. */
export class SupportBundle {
  readonly #files = new Map<string, unknown>();
  readonly #redactor: Redactor;
  readonly #withSecrets = new Set<string>();

  /** @param exported the output of `pulumi stack export --show-secrets` */
  constructor(exported: string) {
    this.#redactor = new Redactor(exported);
  }

  /** A text is saved as it is, and anything else as JSON. Both are redacted only then, when all secrets are known. */
  add(path: string, content: unknown): void {
    this.#files.set(path, content);
  }

  /** Adds a cluster's warnings. They can quote an app, so they are left out unless its Secrets can be masked. */
  async addEvents(cluster: string, api: KubeApi): Promise<void> {
    const secrets = await api.list(Secret);
    // The items of a list have no kind.
    this.#redactor.addSecrets(secrets.map((secret) => ({ ...secret, apiVersion: "v1", kind: "Secret" })));
    this.#withSecrets.add(cluster);
    const events = await api.list(Event, { fields: { type: "Warning" } });
    this.add(`${cluster}/events.log`, events.map(lineOf).toSorted().join("\n"));
  }

  knowsSecretsOf(cluster: string): boolean {
    return this.#withSecrets.has(cluster);
  }

  /** Writes a tar.gz archive that only the user can read. */
  async save(file: string): Promise<void> {
    const entries = [...this.#files.keys()].toSorted().map((path) => {
      const content = this.#redactor.redact(this.#files.get(path));
      const text = typeof content === "string" ? content : JSON.stringify(content, undefined, 2);
      return { kind: "bytes", path: `keelson-support/${path}`, content: Buffer.from(`${text}\n`) } as const;
    });
    await writeAtomically(file, gzipSync(await buffer(tar(entries))));
  }
}

function lineOf(event: Event): string {
  const { metadata, involvedObject, reason, message } = event;
  const object = `${metadata.namespace}/${involvedObject.kind}/${involvedObject.name}`;
  return `${timeOfEvent(event)} ${object} ${reason ?? ""}: ${message ?? ""}`;
}
