import { resolve } from "node:path";
import { confirm } from "@clack/prompts";
import { KeelsonError, throwIfAborted } from "../../internal/errors.ts";
import { progressVariable } from "../../stacks/provider/core/host-events.ts";
import { isLive } from "../terminal-text.ts";
import { preparePulumi } from "../stack/prepare-pulumi.ts";
import { retryReleases } from "../stack/retry-releases.ts";
import { hasTerminal, print } from "../stdio.ts";
import { Board } from "./board.ts";
import { type Display, jsonDisplay, lineDisplay, liveDisplay } from "./displays.ts";
import type { AppUrls, UpEvent } from "./events.ts";
import { type LimitedRun, OnlyApps, rejectOtherTargets } from "./only-apps.ts";
import type { UpArguments } from "./options.ts";
import { stackFlagsIn } from "./stack-flags.ts";
import { withStepTimes } from "./step-times.ts";
import { failure, update } from "./update.ts";
import { repeatOnChange, requireWatchable } from "./watch.ts";

/**
 * `keelson up`: runs `pulumi up` with a row per host, where Pulumi's own display has one per resource. Returns the exit
 * code.
 */
export async function runUp(args: UpArguments, signal: AbortSignal): Promise<number> {
  requireConfirmable(args);
  const apps = chosenApps(args);
  const watched = requireWatchable(args.watch ?? []);
  retryReleases(args.retryRelease ?? []);
  const openPulumi = await preparePulumi(resolve(args.directory), signal);
  const options = [...(args.stack === undefined ? [] : ["--stack", args.stack]), ...args.pulumiOptions];
  const exportStack = (): Promise<string> => openPulumi().read(["stack", "export", ...stackFlagsIn(options)]);
  const only = apps && new OnlyApps(apps, exportStack);
  if (!args.yes) {
    const preview = ({ variables, targets = [] }: Partial<LimitedRun> = {}): Promise<number> =>
      openPulumi(variables).run(["preview", ...options, ...targets]);
    if ((await (only?.run("preview", preview) ?? preview())) !== 0) return failure(signal);
    if ((await confirm({ message: "Make these changes?", initialValue: false, signal })) !== true) return 130;
  }
  throwIfAborted(signal, "update the stack");
  process.env[progressVariable] = "data";
  // A closed pipe, as in `keelson up | head`, must not interrupt the update.
  process.stdout.on("error", () => undefined);
  // It loads while Pulumi starts, unless the program is going to tell whether it is needed.
  const urls = only === undefined ? import("./app-urls.ts") : undefined;
  const findUrls = async (): Promise<readonly AppUrls[]> =>
    (await (urls ?? import("./app-urls.ts"))).findUrls(openPulumi(), options, signal, apps);
  const run = (): Promise<number> =>
    withStepTimes((usual) => {
      const emit = listener(args, new Board(usual));
      if (only === undefined) return update(openPulumi(), options, emit, signal, findUrls);
      return only.run("up", (limited) =>
        update(
          openPulumi(limited.variables),
          [...options, ...limited.targets],
          within(limited, emit),
          signal,
          async () => (limited.mayHaveUrls() ? findUrls() : []),
        ),
      );
    });
  return watched.length === 0 ? run() : repeatOnChange(watched, run, signal);
}

/** The apps of `--only`. Undefined for the whole stack. */
function chosenApps({ only = [], pulumiOptions }: UpArguments): readonly string[] | undefined {
  if (only.length === 0) return undefined;
  rejectOtherTargets(pulumiOptions);
  return only;
}

function requireConfirmable({ yes, json }: UpArguments): void {
  if (yes || (hasTerminal() && !json)) return;
  throw new KeelsonError(
    "KEELSON_INVALID_INPUT",
    `Cannot update the stack: confirmation ${json ? "is not possible with --json" : "needs an interactive terminal"}`,
    { fix: "Review the changes with `pulumi preview`, then run the command again with --yes" },
  );
}

/** Hides the end of an attempt that is repeated, and says what the last one has left out, unless it has failed before any change. */
function within({ isRepeated, describeScope }: LimitedRun, emit: (event: UpEvent) => void): typeof emit {
  let hasBegun = false;
  return (event) => {
    hasBegun ||= event.type === "resource";
    const isInterrupted = event.type === "ends" && event.exitCode === 130;
    const isOutcome =
      event.type === "message" ? event.severity === "error" : ["summary", "ends"].includes(event.type);
    if (isOutcome && !isInterrupted && isRepeated()) return;
    if (event.type === "ends" && (hasBegun || event.exitCode === 0))
      emit({ type: "message", severity: "info", text: describeScope() });
    emit(event);
  };
}

function listener({ json }: UpArguments, board: Board): (event: UpEvent) => void {
  const { stdout } = process;
  const began = performance.now();
  const now = (): number => performance.now() - began;
  const textDisplay = (): Display =>
    isLive(stdout.isTTY, process.env) ? liveDisplay(stdout, board, now) : lineDisplay(print);
  const display = json ? jsonDisplay(print) : textDisplay();
  return (event) => {
    board.handle(event, now());
    display(event, now());
  };
}
