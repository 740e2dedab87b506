import tab from "@bomb.sh/tab/commander";
import type { Command } from "commander";
import manifest from "../package.json" with { type: "json" };
import { print } from "./stdio.ts";
import { exitSoon } from "./exit-soon.ts";
import { addAdopt } from "./adopt/options.ts";
import { addAutoscale } from "./autoscale/options.ts";
import { addRecoveryKey, addRestore, addSnapshot } from "./backup/options.ts";
import { addBundle } from "./bundle/options.ts";
import { enableDebug } from "./debug.ts";
import { addDoctor } from "./doctor/options.ts";
import { addExamples } from "./examples.ts";
import { addExport } from "./export/options.ts";
import { addFleet } from "./fleet/options.ts";
import { addHistory } from "./history/options.ts";
import { addImport } from "./import/options.ts";
import { addInit } from "./init/options.ts";
import { addKubeconfig } from "./kubeconfig/options.ts";
import { addKubectl } from "./kubectl/options.ts";
import { addLogs } from "./logs/options.ts";
import { addMigrate } from "./migrate/options.ts";
import { addSsh } from "./nodes/options.ts";
import { addMaintenance } from "./patch/options.ts";
import { addReport } from "./report/options.ts";
import { addReset } from "./reset/options.ts";
import { addRollback } from "./rollback/options.ts";
import { addSecret } from "./secret/options.ts";
import { addStatus } from "./status/options.ts";
import { addUp } from "./up/options.ts";
import { KeelsonCommand } from "./keelson-command.ts";

/**
 * Builds the `keelson` command line. Each command loads its implementation only when it runs, because Pulumi is slow to
 * load and may not be installed. `onExit` receives the exit code of the commands that return one.
 */
export function keelson(signal: AbortSignal, onExit: (code: number) => void): KeelsonCommand {
  const program = new KeelsonCommand("keelson");
  program
    .description("Create and operate Kubernetes clusters and app rollouts that a Pulumi program declares")
    .version(manifest.version, "-V, --version", "Print the version of keelson")
    .enablePositionalOptions();

  program.commandsGroup("Set up a project:");
  addInit(program, async (args) => {
    await (await import("./init/command.ts")).runInit(args, print, signal);
  });
  addImport(program, async (args) => {
    await (await import("./import/command.ts")).runImport(args, print, signal);
  });

  program.commandsGroup("Deploy clusters and apps:");
  addUp(program, async (args) => {
    const exitCode = await (await import("./up/command.ts")).runUp(args, signal);
    onExit(exitCode);
    // The other callers of `runUp` go on afterwards.
    exitSoon(exitCode);
  });
  addStatus(program, async (args) => {
    onExit(await (await import("./status/command.ts")).runStatus(args, signal));
  });
  addHistory(program, async (args) => {
    onExit(await (await import("./history/command.ts")).runHistory(args, signal));
  });
  addRollback(program, async (args) => {
    onExit(await (await import("./rollback/command.ts")).runRollback(args, signal));
  });
  addFleet(program, async (args) => {
    const { command } = args;
    if (command === "plan") onExit(await (await import("./fleet/plan.ts")).planFleet(args, print));
    else onExit(await (await import("./fleet/command.ts")).runFleet(command, args, signal));
  });
  addExport(program, async (args) => {
    await (await import("./export/command.ts")).runExport(args, signal);
  });
  addMigrate(program, async (args) => {
    onExit(await (await import("./migrate/command.ts")).runMigrate(args, signal));
  });
  addAutoscale(program, async (args) => {
    onExit(await (await import("./autoscale/command.ts")).runAutoscale(args, signal));
  });
  addBundle(program, {
    create: async (args) => {
      await (await import("./bundle/create.ts")).runCreate(args, signal);
    },
    verify: async (args) => {
      await (await import("./bundle/command.ts")).runVerify(args, signal);
    },
    push: async (args) => {
      await (await import("./bundle/command.ts")).runPush(args, signal);
    },
  });

  program.commandsGroup("Access clusters and hosts:");
  addKubeconfig(program, async (args) => {
    await (await import("./kubeconfig/command.ts")).runKubeconfig(args, signal);
  });
  addKubectl(program, async (args) => {
    onExit(await (await import("./kubectl/command.ts")).runKubectl(args, signal));
  });
  addSsh(program, async (args) => {
    onExit(await (await import("./nodes/command.ts")).runSsh(args, signal));
  });
  addLogs(program, async (args) => {
    onExit(await (await import("./logs/command.ts")).runLogs(args, signal));
  });

  program.commandsGroup("Maintain hosts:");
  addMaintenance(program, async (args) => {
    await (await import("./patch/command.ts")).runMaintenance(args, signal);
  });

  program.commandsGroup("Find problems:");
  addDoctor(program, async (args) => {
    onExit(await (await import("./doctor/command.ts")).runDoctor(args, signal));
  });
  addReport(program, async (args) => {
    await (await import("./report/command.ts")).runReport(args, signal);
  });
  program
    .command("explain")
    .description("Explain an error code or finding code, and how to fix it")
    .argument("<code>", "The code, such as KEELSON_DRAIN_BLOCKED")
    .action(async (code: string) => {
      print(await (await import("./explain/explain.ts")).explain(code));
    });

  program.commandsGroup("Back up and recover:");
  addSnapshot(program, async (args) => {
    onExit(await (await import("./backup/command.ts")).runSnapshot(args, signal));
  });
  addRestore(program, async (args) => {
    onExit(await (await import("./backup/restore.ts")).runRestore(args, signal));
  });
  addRecoveryKey(program, async (args) => {
    await (await import("./backup/recovery-key.ts")).runRecoveryKey(args, signal);
  });
  addSecret(program, async (args) => {
    await (await import("./secret/command.ts")).listSecrets(args, signal);
  });
  addAdopt(program, async (args) => {
    onExit(await (await import("./adopt/command.ts")).runAdopt(args, signal));
  });
  addReset(program, async (args) => {
    await (await import("./reset/command.ts")).runReset(args, signal);
  });

  program.commandsGroup("Set up your shell:");
  addDebugOption(program);
  tab(program, { completionCommandName: "completion" });
  addExamples(program);
  return program;
}

/** Options are positional, so every command needs its own `--debug`. */
function addDebugOption(command: Command): void {
  command
    .option("--debug", "Print diagnostics, stack traces and error causes to stderr")
    .on("option:debug", enableDebug);
  for (const subcommand of command.commands) addDebugOption(subcommand);
}
