import { masked, secretsIn } from "../../delivery/diff.ts";
import type { KubeObject } from "../../internal/kube/model/object.ts";
import { Masker } from "../../internal/ssh/mask.ts";
import { isRecord } from "../../internal/validation/is-record.ts";
import { isPublicPem } from "../../stacks/provider/core/values.ts";
import { parseExport } from "../../stacks/pulumi-internals/stack-export.ts";

/** Removes the secrets of a stack and its clusters, and whatever else has the form of a credential. */
export class Redactor {
  readonly #masker = new Masker();

  /** @param exported the output of `pulumi stack export --show-secrets` */
  constructor(exported: string) {
    // A name or an address is often part of a secret object too.
    const open = new Set(textsIn(parseExport(exported, "omit")));
    for (const text of textsIn(parseExport(exported, "reveal"))) if (!open.has(text)) this.#add(text);
  }

  addSecrets(secrets: readonly KubeObject[]): void {
    for (const text of secrets.flatMap(secretsIn)) this.#add(text);
  }

  /** A copy of a text, or of a value that JSON can hold. */
  redact(value: unknown): unknown {
    if (typeof value === "string") return this.#redactText(value);
    if (Array.isArray(value)) return value.map((each) => this.redact(each));
    if (!isRecord(value)) return value;
    return Object.fromEntries(
      Object.entries(value).map(([key, own]) => [key, secretKey.test(key) ? masked : this.redact(own)]),
    );
  }

  /**
   * Masking a known secret can break the form of an unknown one, as the Base64 of a namespace's name does in a token.
   * So the forms are also looked for in the original, and what is left of each is masked.
   */
  #redactText(original: string): string {
    const found = new Set(credentials.flatMap((form) => original.match(form) ?? []));
    const remains = [...found]
      .filter((each) => each.length >= 6)
      .map((each) => this.#masker.mask(each))
      .toSorted((left, right) => right.length - left.length);
    return [...remains, ...credentials].reduce<string>(
      (text, each) => text.replaceAll(each, masked),
      this.#masker.mask(original),
    );
  }

  #add(text: string): void {
    // The Secret of a bootstrap token has flags.
    if (isPublicPem(text) || text === "true") return;
    this.#masker.add(text);
    // A secret may be a whole file, such as a kubeconfig, of which a log has only the token.
    for (const [word] of text.matchAll(/[\w+/.~-]{16,}/g)) if (/\d/.test(word)) this.#masker.add(word);
  }
}

const secretName = "(?:password|passwd|token|secret|signature|credential|(?:api|access|private)[-_]?key)";
const secretKey = new RegExp(`${secretName}$`, "i");

/** These also hold while the API server is down, and for tokens that no Secret stores. */
const credentials: readonly RegExp[] = [
  /-----BEGIN [A-Z ]*PRIVATE KEY-----[^]*?(?:-----END [A-Z ]*PRIVATE KEY-----|$)/g,
  // A JSON Web Token, and kubeadm's bootstrap token.
  /\beyJ[\w-]+\.[\w-]+\.[\w-]*/g,
  /\b[a-z\d]{6}\.[a-z\d]{16}\b/g,
  /(?<=:\/\/)[^\s/@]+(?=@)/g,
  /(?<=\b(?:Bearer|Basic) )[\w+/=.~-]{8,}/g,
  new RegExp(String.raw`(?<=${secretName}(?:=|\\?": ?)(?:\\?["'])?)[^\s"'&\\]+`, "gi"),
  // `shorten` may have cut through a secret.
  /(?<!\S)\S+(?= \.\.\. )|(?<= \.\.\. )\S+/g,
];

function textsIn(value: unknown): readonly string[] {
  if (typeof value === "string") return [value];
  return typeof value === "object" && value !== null ? Object.values(value).flatMap(textsIn) : [];
}
