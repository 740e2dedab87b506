// An air-gap bundle is one signed archive with all that a program needs. It is not a `Bundle`, which lists the binaries
// and images of one kind of host: an air-gap bundle contains several of those.
import { KeelsonError } from "../../errors.ts";
import type { Arch, Target } from "../artifact.ts";
import type { ArtifactRecord, BundleFile } from "../bundle/bundle.ts";
import type { Descriptor } from "../oci.ts";

/** Raise it for a change that an earlier keelson would misread. */
export const formatVersion = "1";

/** The files at the start of the archive, in their order. The blobs follow, sorted by name. */
export const leadingFiles = [
  "oci-layout",
  "index.json.sig",
  "index.json",
  "unpack.sh.sig",
  "unpack.sh",
] as const;

/** The content of `oci-layout`. */
export const layoutMarker = Buffer.from('{"imageLayoutVersion":"1.0.0"}');

/** The annotations of `index.json`. */
export const annotations = {
  version: "dev.keelson.bundle.version",
  /** The digest of `unpack.sh`, so that the script of another bundle is refused. */
  script: "dev.keelson.bundle.unpack",
} as const;

/** The media types of the one manifest that is not an image's. Its configuration is the `Contents`, and its layers are files. */
export const bundleTypes = {
  artifact: "application/vnd.keelson.bundle.v1",
  contents: "application/vnd.keelson.bundle.contents.v1+json",
  file: "application/octet-stream",
} as const;

/** What an air-gap bundle has. */
export interface Contents {
  /** The version of keelson that created it. */
  readonly keelson: string;
  /** The default Kubernetes version of that release. Missing in older bundles. */
  readonly defaultKubernetes?: string;
  /** The Pulumi project and stack that it was created from. */
  readonly stack: string;
  readonly hosts: readonly HostContents[];
  /** The full names of the images that the program's objects use. */
  readonly appImages: readonly string[];
  readonly packages: readonly PackageContents[];
  /** The computers that its tools run on. */
  readonly computer: Target;
  /** The versions of Node, Pulumi, its plugins and the other tools, by name. */
  readonly tools: Readonly<Record<string, string>>;
}

/** The binaries and images of one Kubernetes version for one architecture. */
export interface HostContents extends ArtifactRecord {
  readonly kubernetes: string;
  readonly arch: Arch;
  /** Differs between keelson releases that install other binaries or images. Releases up to 0.5.0 compare it with their own. */
  readonly revision: string;
  readonly files: readonly StoredFile[];
}

export interface StoredFile extends Omit<BundleFile, "path" | "upstream"> {
  /** The content of a binary. @default - it is an image archive, which is composed of the layout's images */
  readonly blob?: Descriptor;
  /** Whether only the clusters that have it in their `extraImages` get it. */
  readonly isExtra: boolean;
}

/** An apt repository in a tar archive. */
export interface PackageContents {
  /** The `ID` and `VERSION_ID` of os-release, such as `debian-12`. */
  readonly os: string;
  readonly arch: Arch;
  readonly count: number;
  readonly blob: Descriptor;
}

/** The error for a bundle that is not as it was signed. */
export function damaged(path: string, state: string): KeelsonError {
  return new KeelsonError("KEELSON_CHECKSUM_MISMATCH", `Cannot use bundle "${path}": ${state}`, {
    fix: "The file is damaged or was changed. Copy it again from where it was created",
  });
}

/** The 64 hex digits of a digest. */
export function hexOf(digest: string): string {
  return digest.slice("sha256:".length);
}
