import { KeelsonError } from "../../errors.ts";
import type { RecordedAccess } from "../../fleet/store/stack-records.ts";
import type { Masker } from "../../remote/mask.ts";
import type { Connection } from "../../remote/runner.ts";
import { checkInputs } from "./check-inputs.ts";
import { nonEmptyText, resourceInputs } from "./schemas.ts";
import { reveal, type Value } from "./values.ts";

const argsSchema = resourceInputs({
  clusterId: nonEmptyText,
  access: resourceInputs({ kubeconfig: nonEmptyText }),
});

/** The credentials that the running program has for its clusters. Those in the state may have expired. */
export class CurrentAccess {
  readonly #byCluster = new Map<string, RecordedAccess>();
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
    const { clusterId, access } = reveal(args) as { clusterId: string; access: RecordedAccess };
    // The whole object is marked as secret, but masking its names and addresses would make messages unreadable.
    this.#masker.add(access.kubeconfig);
    for (const { connection } of Object.values(access.ssh?.hosts ?? {})) this.#mask(connection);
    this.#byCluster.set(clusterId, access);
  }

  /** Undefined if no program runs, or it has not passed this cluster's credentials. */
  of(clusterId: string): RecordedAccess | undefined {
    return this.#byCluster.get(clusterId);
  }

  #mask({ privateKey, passphrase, sudoPassword, bastion }: Connection): void {
    for (const secret of [privateKey, passphrase, sudoPassword]) this.#masker.add(secret);
    if (bastion) this.#mask(bastion);
  }
}
