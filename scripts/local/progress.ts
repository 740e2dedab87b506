import { appendFileSync, writeFileSync } from "node:fs";
import { Board } from "../../cli/up/board.ts";
import { type Display, lineDisplay, liveDisplay } from "../../cli/up/displays.ts";
import type { UpEvent } from "../../cli/up/events.ts";
import { formatDuration, isLive } from "../../cli/terminal-text.ts";
import { parseUrn } from "../../stacks/pulumi-internals/urn.ts";

/** While something takes long, a line at this interval shows that it is still going. */
const quietMs = 20_000;

/** What the completion of a resource means, by its type. */
const milestones: Readonly<Record<string, (name: string) => string>> = {
  "keelson:index:LocalMachine": (name) => `Machine ${name} is running`,
  "keelson:index:ControlPlane": (name) => `The control plane of ${name} is ready`,
  "keelson:index:WorkerNode": (name) => `Worker ${name} is ready`,
  "keelson:index:AppliedSet": (name) => `Deployed ${name}`,
};

/** The progress of `npm start`: a few lines for the user, and every detail in a log. */
export class Progress {
  readonly #log: string;
  readonly #isVerbose: boolean;
  readonly #began = performance.now();
  #printed = -Infinity;

  /** Starts the log file again. With `isVerbose`, the user sees all that it gets. */
  constructor(log: string, isVerbose: boolean) {
    this.#log = log;
    this.#isVerbose = isVerbose;
    writeFileSync(log, "", { mode: 0o600 });
  }

  /** Milliseconds since the start. */
  readonly now = (): number => performance.now() - this.#began;

  /** Reports a step of a download or a build. */
  readonly step = (text: string): void => {
    const line = this.#timed(text);
    this.#record(line);
    if (this.#isQuiet() || /instead$|first run only/.test(text)) this.#print(line);
  };

  /**
   * Returns the listener for the events of the update. A terminal gets the table of `keelson up`.
   *
   * @param isRestart whether machines are off, so that the warnings about the reads before the first change are expected
   */
  updateListener(isRestart: boolean): (event: UpEvent) => void {
    const board = new Board(new Map());
    const details = lineDisplay((line) => {
      this.#record(line);
    });
    const isTable = !this.#isVerbose && isLive(process.stdout.isTTY, process.env);
    const summary = isTable ? liveDisplay(process.stdout, board, this.now) : this.#milestones();
    let hidesWarnings = isRestart;
    return (event) => {
      board.handle(event, this.now());
      details(event, this.now());
      hidesWarnings &&= event.type !== "resource";
      const isDetail =
        event.type === "message" &&
        (event.severity === "info" || (event.severity === "warning" && hidesWarnings));
      if (!isDetail) summary(event, this.now());
    };
  }

  #milestones(): Display {
    const show = lineDisplay((line) => {
      this.#print(line);
    });
    return (event, at) => {
      if (event.type === "resource" && event.state === "done" && /^(create|update)$/.test(event.operation)) {
        const { type, name } = parseUrn(event.urn);
        const text = milestones[type]?.(name);
        if (text !== undefined) this.#print(this.#timed(text));
      } else if (event.type === "message" || event.type === "summary") show(event, at);
      else if (event.type === "step" && this.#isQuiet()) show(event, at);
    };
  }

  #isQuiet(): boolean {
    return this.now() - this.#printed > quietMs;
  }

  #timed(text: string): string {
    return `${formatDuration(this.now()).padStart(7)}  ${text}`;
  }

  #record(line: string): void {
    appendFileSync(this.#log, `${line}\n`);
    if (this.#isVerbose) process.stdout.write(`${line}\n`);
  }

  #print(line: string): void {
    this.#printed = this.now();
    if (!this.#isVerbose) process.stdout.write(`${line}\n`);
  }
}
