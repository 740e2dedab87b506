import { KeelsonError } from "../../../internal/errors.ts";
import type { Masker } from "../../../internal/ssh/mask.ts";
import { checkInputs } from "./check-inputs.ts";
import { nonEmptyText, resourceInputs } from "./schemas.ts";
import { reveal, type Value } from "./values.ts";

const argsSchema = resourceInputs({
  clusterId: nonEmptyText,
  access: nonEmptyText,
});

const secretFields = new Set(["kubeconfig", "privateKey", "passphrase", "sudoPassword"]);

/** The credentials that the running program has for its clusters. Those in the state may have expired. */
export class CurrentAccess {
  readonly #byCluster = new Map<string, string>();
  readonly #masker: Masker;

  constructor(masker: Masker) {
    this.#masker = masker;
  }

  /** Takes the arguments of `keelson:index:useCredentials`. */
  use(args: Value): void {
    const invalid = checkInputs(argsSchema, args).map(({ path }) => path);
    if (invalid.length > 0)
      throw new KeelsonError(
        "KEELSON_INVALID_INPUT",
        `Cannot use a cluster's credentials: ${invalid.join(" and ")} must be set`,
      );
    const { clusterId, access } = reveal(args) as { clusterId: string; access: string };
    this.#masker.add(access);
    JSON.parse(access, (key, value: unknown) => {
      if (secretFields.has(key) && typeof value === "string") this.#masker.add(value);
      return value;
    });
    this.#byCluster.set(clusterId, access);
  }

  /** Undefined if no program runs, or it has not passed this cluster's credentials. */
  of(clusterId: string): string | undefined {
    return this.#byCluster.get(clusterId);
  }
}
