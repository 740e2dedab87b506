import { KeelsonError } from "../../errors.ts";
import type { Arch, Artifact, ResolvedArtifact } from "../artifact.ts";
import type { BundleBinary } from "./contents.ts";
import type { BundleFile } from "./bundle.ts";
import type { ExtraImage } from "../image-recipes.ts";
import type { composeFromSource } from "../images.ts";
import { linkOrCopy } from "../link.ts";
import { resolveArtifact } from "../resolve.ts";
import type { Toolchain } from "../settings.ts";
import type { HostRelease } from "../versions.ts";

/** A file of a bundle, and how it is created. */
export interface BundleEntry {
  /** Its `sha256` is empty if the digest is only known once the file has been built. */
  readonly file: BundleFile;
  /** The name under which a stack records its digest. */
  readonly pin: string;
  /** Downloads or builds it to that path. */
  readonly create: (path: string, toolchain: Toolchain) => Promise<void>;
}

/** Specifies the contents of a bundle. */
export interface BundleSpec {
  readonly release: HostRelease;
  readonly arch: Arch;
  readonly role: "controlPlane" | "worker";
  readonly extraImages: readonly ExtraImage[];
  /** @default - the real ones */
  readonly makers?: BundleFactories | undefined;
}

/** Creates binaries and images. Tests replace these with fakes. */
export interface BundleFactories {
  readonly program: (artifact: Artifact, toolchain: Toolchain) => Promise<ResolvedArtifact>;
  readonly image: typeof composeFromSource;
}

/** Keeps the items that a host of the requested role needs. */
export function neededBy<Item extends Pick<BundleFile, "role">>(
  { role }: BundleSpec,
  items: readonly Item[],
): readonly Item[] {
  return items.filter((item) => role === "controlPlane" || item.role === "node");
}

/** Creates a binary by resolving its artifact. */
export function createBinary(
  { artifact, file }: BundleBinary,
  { makers }: BundleSpec,
): BundleEntry["create"] {
  return async (path, toolchain) => {
    const from = (await (makers?.program ?? resolveArtifact)(artifact, toolchain)).files[file];
    if (from === undefined)
      throw new KeelsonError(
        "KEELSON_INTERNAL",
        `Cannot prepare the binary "${file}" for the hosts: the download or build of ${artifact.name} did not produce that file`,
      );
    await linkOrCopy(from.path, path);
  };
}
