// The CLI and the provider import this file, so it must not import Pulumi's SDK.
import { AsyncLocalStorage } from "node:async_hooks";

/** How the Pulumi CLI of a run was started. */
export interface Workspace {
  readonly command: string;
  readonly cwd: string;
  readonly env: NodeJS.ProcessEnv;
}

/** Set while an inline program runs. It shares its process with others, so `process.env` is not Pulumi's. */
export const inlineWorkspace = new AsyncLocalStorage<Workspace>();

/** The environment variables of this run, including the `envVars` of the Automation API. */
export function runEnvironment(): NodeJS.ProcessEnv {
  return inlineWorkspace.getStore()?.env ?? process.env;
}

/** Whether Pulumi started this process to run one program. */
export function isProgramProcess(): boolean {
  return process.env["PULUMI_NODEJS_MONITOR"] !== undefined;
}
