// What `keelson doctor` and `keelson explain` know about a cloud. Every cloud's folder exports it from `doctor.ts`, which
// must not import the cloud's SDK: the CLI loads all of them, and a project installs only the SDKs that it uses.
import type { ExportedResource } from "../pulumi-internals/stack-export.ts";

/** The export `diagnostics` of a cloud's `doctor.ts`. */
export interface CloudDiagnostics {
  /** The name of the cloud's Pulumi package, which its resource types start with: `hcloud`. */
  readonly pulumiPackage: string;
  /** The cloud's own CLI. keelson has no cloud API client. */
  readonly command: string;
  /** The commands that list the billed resources with a stack's tag. */
  readonly listings: (scope: Scope) => readonly Listing[];
  /** Patterns for the cloud's errors, which Pulumi providers report only as text. */
  readonly errors: Readonly<Partial<Record<ErrorKind, RegExp>>>;
  /** How a user gives Pulumi credentials for this cloud, as an instruction. */
  readonly login: string;
  /** Advice for errors that only this cloud has. @default [] */
  readonly otherErrors?: readonly {
    readonly pattern: RegExp;
    readonly advice: string;
    /** Whether the resource stays in the state although it never worked, so that a plain rerun would keep it. */
    readonly needsReplacement?: boolean;
  }[];
}

/** The kinds of error that have the same advice on every cloud. */
export type ErrorKind = "credentials" | "permission" | "rateLimit" | "quota" | "capacity" | "noResponse";

/** Where a stack's resources are, according to its state. */
export interface Scope {
  /** The value of the stack's tag. */
  readonly tag: string;
  /** The Pulumi types of the resources that it has, or started to create. */
  readonly types: readonly string[];
  /** Those resources. @default [] */
  readonly resources?: readonly ExportedResource[];
  readonly regions: readonly string[];
  readonly projects: readonly string[];
  readonly subscriptions: readonly string[];
}

/** One call of a cloud's CLI that prints a JSON array. */
export interface Listing {
  readonly kind: string;
  /** The resource of the stack that cannot be deleted while the listed ones exist. @default - they have the stack's tag */
  readonly blocks?: string;
  readonly args: readonly string[];
  /** Reads one entry of the array. */
  readonly read: (entry: (field: string) => string) => BilledResource;
}

/** A cloud resource that costs money. */
export interface BilledResource {
  /** Its ID or ARN, as Pulumi's state has it. */
  readonly id: string;
  readonly name: string;
  /** The CLI arguments that delete it. Empty if it belongs to a resource that the listing does not identify. */
  readonly remove: readonly string[];
}

/** Repeats the listings for each value of an option such as `--region`. Without any value, the CLI's default applies. */
export function inEach(
  option: string,
  values: readonly string[],
  listings: readonly Listing[],
): readonly Listing[] {
  if (values.length === 0) return listings;
  return values.flatMap((value) =>
    listings.map((listing): Listing => ({
      ...listing,
      args: [...listing.args, option, value],
      read(entry) {
        const found = listing.read(entry);
        return found.remove.length === 0 ? found : { ...found, remove: [...found.remove, option, value] };
      },
    })),
  );
}

/** Reads a resource from the fields `id` and `name`. It is deleted with the arguments `remove`, followed by its ID. */
export function byId(id: string, name: string, ...remove: readonly string[]): Listing["read"] {
  return (entry) => ({ id: entry(id), name: entry(name), remove: [...remove, entry(id)] });
}
