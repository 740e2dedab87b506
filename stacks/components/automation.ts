import * as pulumi from "@pulumi/pulumi";
import type { ProjectSettings, PulumiFn, Stack, Workspace } from "@pulumi/pulumi/automation/index.js";
import { checkRemovedApps } from "../guard/check-removed.ts";
import { logHeldErrors, programSettled } from "../pulumi-internals/after-program.ts";
import { pluginFolder } from "../pulumi-internals/package-paths.ts";
import { asRunError, formatUncaughtErrors } from "../pulumi-internals/run-error.ts";
import { inlineWorkspace } from "../pulumi-internals/workspace.ts";

/** Pulumi.yaml accepts `plugins`, which the SDK's type lacks. */
interface ProjectWithPlugins extends ProjectSettings {
  plugins?: { readonly providers?: readonly { readonly name: string; readonly path: string }[] };
}

/**
 * Prepares a stack of Pulumi's Automation API for keelson, and returns it. It adds keelson's plugin to the project
 * settings unless they list it. An inline program also gets the workspace's `envVars`, and the check that protects the data
 * of removed Workloads.
 *
 * @example
 * const stack = await withKeelson(await LocalWorkspace.createOrSelectStack({ projectName, stackName, program }));
 */
export async function withKeelson(stack: Stack): Promise<Stack> {
  const { workspace } = stack;
  const project: ProjectWithPlugins = await workspace.projectSettings();
  const { providers = [] } = project.plugins ?? {};
  if (!providers.some(({ name }) => name === "keelson")) {
    project.plugins = {
      ...project.plugins,
      providers: [...providers, { name: "keelson", path: pluginFolder }],
    };
    await workspace.saveProjectSettings(project);
  }
  if (workspace.program !== undefined) workspace.program = inWorkspace(workspace, workspace.program);
  return stack;
}

function inWorkspace(workspace: Workspace, program: PulumiFn): PulumiFn {
  return () => {
    const { pulumiCommand, workDir, envVars, pulumiHome } = workspace;
    const env = { ...process.env, ...(pulumiHome !== undefined && { PULUMI_HOME: pulumiHome }), ...envVars };
    return inlineWorkspace.run({ command: pulumiCommand.command, cwd: workDir, env }, runChecked, program);
  };
}

async function runChecked(program: PulumiFn): ReturnType<PulumiFn> {
  const stopFormatting = formatUncaughtErrors();
  try {
    const outputs = await program();
    await programSettled(outputs);
    // After an error in an Output, the SDK would still tell the engine to delete whatever was not declared.
    if (pulumi.log.hasErrors()) throw new pulumi.RunError("The program failed");
    await checkRemovedApps();
    await logHeldErrors();
    return outputs;
  } catch (error) {
    return asRunError(error);
  } finally {
    stopFormatting();
  }
}
