// What this commit adds to the surface of 0.5.0. Its commands, pages, examples and bundles are those of 0.5.0.
import type * as delivery from "../../../delivery/index.ts";
import type { Has, Optional } from "../promise.ts";

export type Added = [Has<delivery.KubeClientOptions, "timeoutScale">, Optional<delivery.KubeClientOptions, "timeoutScale">];
