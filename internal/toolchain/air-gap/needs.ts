import type { Cluster } from "../../../clusters/cluster.ts";
import type { ExtraImage } from "../image-recipes.ts";

/** What a program needs, as it reports it when `keelson bundle create` runs it against mocks. */
export interface ProgramNeeds {
  /** The clusters that keelson bootstraps. The credentials in their `registries` are in plain text. */
  readonly clusters: ClusterNeeds[];
  readonly images: ImageUse[];
  /** The objects with an image that only the deployment knows. */
  readonly unknownImages: string[];
  /** The Pulumi packages whose resources or functions it uses. */
  readonly packages: string[];
}

export interface ClusterNeeds extends Pick<Cluster, "name" | "kubernetes" | "artifacts" | "registries"> {
  readonly extraImages: readonly ExtraImage[];
  /** Whether the program names no version, so that `kubernetes` is that of a new cluster. @default false */
  readonly isUnversioned?: boolean;
}

export interface ImageUse {
  /** As the program writes it. */
  readonly image: string;
  /** The object or setting that names it. */
  readonly where: string;
}

/** The CLI and the program may have different copies of this module. */
const mark = Symbol.for("keelson.program-needs");

const holder = globalThis as { [mark]?: ProgramNeeds };

/** Makes the components of this process report to the returned object. */
export function startCollecting(): ProgramNeeds {
  return (holder[mark] = { clusters: [], images: [], unknownImages: [], packages: [] });
}

/** Where components report what they need; undefined unless `keelson bundle create` runs the program. */
export function collectedNeeds(): ProgramNeeds | undefined {
  return holder[mark];
}
