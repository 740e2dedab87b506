import { join } from "node:path";
import type { AirGapSettings } from "../../../clusters/settings/artifacts.ts";
import { KeelsonError } from "../../errors.ts";
import { pickDefined } from "../../validation/pick-defined.ts";
import type { AirGapBundle } from "../air-gap/read.ts";
import { assembleBundle } from "./assemble.ts";
import { bundleFolder, placeholderFile, bundleBinaries, revisionOf } from "./contents.ts";
import type { BundleFactories, BundleSpec } from "./entry.ts";
import type { ArtifactRecord, Bundle, BundleImages, BundleRequest } from "./bundle.ts";
import { Downloader } from "../download/downloader.ts";
import { type ExtraImage, imageNames } from "../image-recipes.ts";
import { chooseOrigin, type ChosenOrigin } from "../origin.ts";
import { fallBackToBuild } from "../resolve.ts";
import { type Origin, settings, type Toolchain, type ToolchainOptions } from "../settings.ts";
import { type HostRelease, releaseOf } from "../versions.ts";

export interface BundlesOptions extends ToolchainOptions {
  /** Additional images that every node gets. @default - none */
  readonly extraImages?: readonly ExtraImage[];
  /** What earlier runs installed. @default - nothing is recorded */
  readonly recorded?: ArtifactRecord | undefined;
  /** Called when artifacts are built because upstream is unreachable. @default - the message goes to `onProgress` */
  readonly onFallback?: (message: string) => void;
}

type Host = NonNullable<BundleRequest["host"]>;

/**
 * The bundles of one cluster during one operation. All have the same origin, which is the first known of: the origin
 * that the Pulumi program sets, the recorded one, the one that the hosts run, the default. A recorded digest is never
 * looked up again.
 */
export class Bundles {
  readonly #options: BundlesOptions;
  readonly #makers: BundleFactories | undefined;
  readonly #bundles = new Map<string, Promise<Bundle>>();
  readonly #used = new Map<string, string>();
  #chosen: Promise<ChosenOrigin> | undefined;
  #origin: Origin | undefined;

  constructor(options: BundlesOptions = {}, makers?: BundleFactories) {
    this.#options = {
      ...options,
      downloader: options.downloader ?? new Downloader({ env: options.env ?? process.env }),
    };
    this.#makers = makers;
  }

  /** The origin and the digests of the bundles that were asked for; undefined if none was. */
  get used(): ArtifactRecord | undefined {
    const digests = Object.fromEntries([...this.#used].sort(([a], [b]) => (a < b ? -1 : 1)));
    return this.#origin === undefined ? undefined : { origin: this.#origin, digests };
  }

  /**
   * Describes a bundle. Files are downloaded or built when they are prepared; only a built file whose digest is not recorded
   * is built now.
   *
   * @throws KeelsonError KEELSON_ARTIFACT_UNAVAILABLE for a version that is not supported, and whatever a download or build throws
   */
  async get(kubernetes: string, { cluster, host }: BundleRequest): Promise<Bundle> {
    const release = { ...releaseOf(kubernetes), minVersions: cluster.artifacts?.minVersions };
    if (host === undefined) {
      const images = await this.#imageNames(release, cluster);
      const files = bundleBinaries(release).map(placeholderFile);
      return { kubernetes: release.kubernetes, digest: "", directory: "", files, images };
    }
    const key = JSON.stringify([release, host.arch, host.role]);
    const bundle = this.#bundles.get(key) ?? this.#describe(release, cluster, host);
    this.#bundles.set(key, bundle);
    // A failure is not remembered: the cause may be fixed before the next request.
    bundle.catch(() => this.#bundles.delete(key));
    return await bundle;
  }

  async #describe(
    release: BundleSpec["release"],
    cluster: BundleRequest["cluster"],
    host: Host,
  ): Promise<Bundle> {
    const source = cluster.artifacts?.bundle;
    if (source === undefined) return await this.#assemble(release, cluster, host);
    const { extraImages = [], recorded } = this.#options;
    const { hostBundleIn } = await import("../air-gap/host-bundle.ts");
    const opened = await this.#open(source);
    if (KeelsonError.is(opened)) {
      if (recorded === undefined) throw opened;
      // The recorded digests describe its files.
      const described = await this.#assemble(release, cluster, host, { sources: [] }).catch(() => {
        throw opened;
      });
      return { ...described, prepare: () => Promise.reject(opened) };
    }
    const wanted = { release, arch: host.arch, extraImages, preloadImages: source.preloadImages ?? true };
    const { bundle, record } = await hostBundleIn(opened, wanted, settings(this.#options));
    this.#record(record.origin, Object.entries(record.digests));
    return bundle;
  }

  /** An air-gap bundle of an earlier release has other patches of some images. */
  async #imageNames(release: HostRelease, { artifacts }: BundleRequest["cluster"]): Promise<BundleImages> {
    const source = artifacts?.bundle;
    if (source === undefined) return imageNames(release);
    const opened = await this.#open(source);
    if (KeelsonError.is(opened)) return imageNames(release);
    const { verifyOnce } = await import("../air-gap/trust.ts");
    const { imageNamesIn } = await import("../air-gap/host-bundle.ts");
    // A Pulumi program verifies its air-gap bundle itself, and passes on the digest. Other callers have not.
    if (source.digest === undefined) await verifyOnce(opened, settings(this.#options));
    return imageNamesIn(opened.contents, release);
  }

  /** A refresh or a removal has the previous run's inputs, whose bundle may be gone. It gets the error as the result. */
  async #open(source: AirGapSettings): Promise<AirGapBundle | KeelsonError> {
    const { openTrusted } = await import("../air-gap/trust.ts");
    return await openTrusted(source).catch((error: unknown) => {
      if (!KeelsonError.is(error) || source.digest === undefined) throw error;
      return error;
    });
  }

  async #assemble(
    release: BundleSpec["release"],
    cluster: BundleRequest["cluster"],
    host: Host,
    overrides: ToolchainOptions = {},
  ): Promise<Bundle> {
    const { extraImages = [], recorded } = this.#options;
    const given = {
      ...pickDefined(cluster.artifacts ?? {}, ["mirror"]),
      ...pickDefined(cluster, ["registries"]),
    };
    const toolchain = settings({ ...this.#options, ...given, ...overrides });
    const known = cluster.artifacts?.origin ?? this.#options.origin ?? recorded?.origin;
    const chosen = await this.#chooseOnce(() => choose(known, release.kubernetes, host, toolchain));
    const { origin } = chosen;
    const pins = new Map([...toolchain.pins, ...Object.entries(recorded?.digests ?? {})]);
    const wanted = { release, arch: host.arch, role: host.role, extraImages, makers: this.#makers };
    const directory = join(toolchain.cache, "bundles", await bundleFolder(release, host.arch, origin));
    const assemble = (): ReturnType<typeof assembleBundle> =>
      assembleBundle(wanted, directory, { ...toolchain, origin, pins });
    const { bundle, digests } = await this.#announced(chosen, release.kubernetes, toolchain, assemble);
    this.#record(origin, digests);
    return bundle;
  }

  /** Runs the work, after a warning if the origin is a fallback. */
  #announced<T>(
    { unreachable, warning }: ChosenOrigin,
    kubernetes: string,
    toolchain: Toolchain,
    work: () => Promise<T>,
  ): Promise<T> {
    const fallback = { sources: toolchain.sources, progress: this.#options.onFallback ?? toolchain.progress };
    if (warning !== undefined) fallback.progress(warning);
    const what = `the binaries and images of Kubernetes ${kubernetes}`;
    return unreachable ? fallBackToBuild(unreachable, what, fallback, work) : work();
  }

  #record(origin: Origin, digests: Iterable<readonly [string, string]>): void {
    this.#origin = origin;
    for (const [name, digest] of digests) this.#used.set(name, digest);
  }

  #chooseOnce(choice: () => Promise<ChosenOrigin>): Promise<ChosenOrigin> {
    this.#chosen ??= choice().catch((error: unknown) => {
      this.#chosen = undefined;
      throw error;
    });
    return this.#chosen;
  }
}

/** Changes when a keelson release gives the nodes of that version other binaries or images. Fetches nothing. */
export function bundleRevision(kubernetes: string, origin: Origin): Promise<string> {
  return revisionOf(releaseOf(kubernetes), "amd64", origin);
}

async function choose(
  known: Origin | undefined,
  kubernetes: string,
  host: Host,
  toolchain: Toolchain,
): Promise<ChosenOrigin> {
  const origin = known ?? (await host.installedOrigin());
  return origin === undefined ? await chooseOrigin(kubernetes, toolchain) : { origin };
}
