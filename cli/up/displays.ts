import { createLogUpdate } from "log-update";
import { alignColumns, truncateLine, formatDuration } from "../terminal-text.ts";
import type { Board } from "./board.ts";
import { type AppUrls, subjectOf, type UpEvent } from "./events.ts";

/** Shows an event. `at` is in milliseconds since the update started. */
export type Display = (event: UpEvent, at: number) => void;

/** Prints one JSON object per line. */
export function jsonDisplay(print: (line: string) => void): Display {
  return (event) => {
    print(JSON.stringify({ ...event, at: new Date().toISOString() }));
  };
}

const statusIntervalMs = 10_000;

/** Prints a line for each change, and what a host is waiting for if it has printed nothing for a while. */
export function lineDisplay(print: (line: string) => void): Display {
  const shown = new Map<string, number>();
  return (event, at) => {
    if (event.type === "stepDone") return;
    if (event.type === "step" || event.type === "status") {
      const subject = subjectOf(event);
      if (event.type === "status" && at - (shown.get(subject) ?? -Infinity) < statusIntervalMs) return;
      shown.set(subject, at);
    }
    print(`${formatDuration(at).padStart(7)}  ${describe(event)}`);
    if (event.type === "ends") for (const line of urlLines(event.urls)) print(line);
  };
}

/** Redraws the board at the bottom of the terminal, with messages above it. */
export function liveDisplay(terminal: NodeJS.WriteStream, board: Board, now: () => number): Display {
  // Hiding the cursor would install signal handlers, but Pulumi must be the one to handle an interrupt.
  const screen = createLogUpdate(terminal, { showCursor: true });
  const draw = (foot: string): void => {
    const size = { columns: terminal.columns || 80, rows: terminal.rows || 24 };
    screen([...board.lines(now(), size), foot].join("\n"));
  };
  const timer = setInterval(() => {
    draw(`Updating, ${formatDuration(now())}`);
  }, 250).unref();
  return (event, at) => {
    if (event.type === "message" || event.type === "summary") screen.persist(describe(event));
    if (event.type !== "ends") return;
    clearInterval(timer);
    draw(`${describe(event)} (${formatDuration(at)})`);
    screen.done();
    for (const line of urlLines(event.urls)) terminal.write(`${line}\n`);
  };
}

/** A URL that several clusters share has one line. */
function urlLines(all: readonly AppUrls[] = []): readonly string[] {
  const rows = [...Map.groupBy(all, ({ app }) => app)].flatMap(([app, own]) => {
    const found = own.flatMap(({ cluster, urls }) => urls.map((url) => ({ cluster, url })));
    const more = own.at(-1)?.moreClusters;
    return [
      ...[...Map.groupBy(found, ({ url }) => url)].map(([url, same]) => [
        app,
        `${url} (${same.map(({ cluster }) => cluster).join(", ")})`,
      ]),
      ...(more === undefined
        ? []
        : [[app, `and on ${more} more of its clusters: run \`keelson status ${app}\``]]),
    ];
  });
  return rows.length === 0 ? [] : ["", ...alignColumns(rows).map((line) => truncateLine(line, Infinity))];
}

function describe(event: UpEvent): string {
  return eventText(event)
    .split("\n")
    .map((line) => truncateLine(line, Infinity))
    .join("\n");
}

function eventText(event: UpEvent): string {
  switch (event.type) {
    case "resource":
      return `${subjectOf(event)}: ${event.operation} ${event.state === "begins" ? "started" : event.state}`;
    case "message":
      return `${event.severity}: ${event.urn === undefined ? "" : `${subjectOf({ urn: event.urn })}: `}${event.text}`;
    case "summary":
      return `Resources: ${
        Object.entries(event.changes)
          .map(([operation, count]) => `${count} ${operation}`)
          .join(", ") || "none"
      }`;
    case "ends":
      return event.exitCode === 0
        ? "Done"
        : "The update did not finish. Fix any error above as it advises, then run the update again";
    default:
      return `${subjectOf(event)}: ${event.text}`;
  }
}
