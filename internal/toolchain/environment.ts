import { delimiter, dirname } from "node:path";
import type { ResolvedArtifact } from "./artifact.ts";

export interface PulumiEnvironmentOptions {
  /** The engine, its language host and the Kubernetes provider. */
  readonly tools: readonly Pick<ResolvedArtifact, "directory">[];
  /** The value of PULUMI_HOME. Undefined keeps the user's setting or Pulumi's default. */
  readonly home: string | undefined;
  /** Whether Pulumi may download missing plugins. @default false */
  readonly downloadsPlugins?: boolean;
  /** Decrypts the stack's secrets. @default - the user's own setting */
  readonly passphrase?: string;
  /** @default - the environment of this process */
  readonly env?: NodeJS.ProcessEnv;
}

/** The environment in which Pulumi finds its plugins and this Node, and does not check for updates. */
export function pulumiEnvironment(options: PulumiEnvironmentOptions): Record<string, string> {
  const env = options.env ?? process.env;
  const folders = [dirname(process.execPath), ...options.tools.map(({ directory }) => directory)];
  const inherited = Object.entries(env).filter((entry): entry is [string, string] => entry[1] !== undefined);
  return {
    ...Object.fromEntries(inherited),
    PATH: [...new Set(folders), env["PATH"] ?? ""].join(delimiter),
    ...(options.home === undefined ? {} : { PULUMI_HOME: options.home }),
    PULUMI_SKIP_UPDATE_CHECK: "true",
    ...(options.downloadsPlugins === true ? {} : { PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION: "true" }),
    ...(options.passphrase === undefined ? {} : { PULUMI_CONFIG_PASSPHRASE: options.passphrase }),
  };
}
