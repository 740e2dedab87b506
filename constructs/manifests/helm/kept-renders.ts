/** Decides which runs of `helm template` are kept between runs of the program, and under which key. */
import { randomUUID } from "node:crypto";
import { KeelsonError } from "../../../internal/errors.ts";
import type { ChartSource } from "./chart-source.ts";
import { contentDigest, fileTimes, mayReadClock, readsClock } from "./chart-text.ts";
import type { ApiAnswer, RenderCache } from "./engine.ts";
import type { Helm, HelmResult } from "./run-helm.ts";

/** One render that a chart needs. */
export interface RenderRequest {
  /** All inputs but the answers to `lookup`. */
  readonly key: string;
  /** Renders with different numbers have different random values. */
  readonly sample: number;
  readonly answers: ReadonlyMap<string, ApiAnswer> | undefined;
  readonly start: () => () => HelmResult;
}

/** The result of one process of helm. */
export interface Execution extends HelmResult {
  /** Reading a result twice must not look like two processes that have printed the same. */
  readonly id: string;
}

/** The samples from this one on are never kept, so only they may supply generated values. */
export const firstFreshSample = 2;

/** The kept renders of one chart. */
export class KeptRenders {
  readonly #cache: RenderCache;
  readonly #chart: Chart;
  readonly #content: string;
  /** From before the content was read. */
  readonly #times: string | undefined;
  /** What all of its renders depend on. */
  readonly #basis: string;

  private constructor(cache: RenderCache, chart: Chart, content: string, times: string | undefined) {
    this.#cache = cache;
    this.#chart = chart;
    this.#content = content;
    this.#times = times;
    const settings = Object.entries(process.env).filter(([name]) => name.startsWith("HELM_"));
    this.#basis = JSON.stringify([format, chart.helm.version, settings.sort(), content, chart.path]);
  }

  /** Undefined if there is no cache, or if the chart has a file that cannot be read. */
  static open(cache: RenderCache | undefined, chart: Chart): KeptRenders | undefined {
    if (cache === undefined) return undefined;
    const times = fileTimes(chart.source);
    const content = contentDigest(chart.source);
    return content === undefined ? undefined : new KeptRenders(cache, chart, content, times);
  }

  /** An earlier render with the same inputs, and the same answers to all that it has asked. */
  find(request: RenderRequest): Execution | undefined {
    if (request.sample >= firstFreshSample) return undefined;
    for (const paths of this.#knownPaths(request)) {
      const text = this.#cache.read(this.#keyOf(request, paths));
      if (text === undefined) continue;
      const end = text.indexOf("\n");
      const { id, failure } = JSON.parse(text.slice(0, end)) as Header;
      const output = failure
        ? new KeelsonError("KEELSON_COMMAND_FAILED", failure.message, { fix: failure.fix })
        : text.slice(end + 1);
      return { id, output, paths };
    }
    return undefined;
  }

  /** Keeps a render, unless the same inputs may give another result later. */
  keep(request: RenderRequest, { id, output, paths }: Execution): void {
    if (request.sample >= firstFreshSample || (KeelsonError.is(output) && !isChartsOwn(output))) return;
    const { source } = this.#chart;
    // With `tpl`, a chart also runs the actions in its values, and in what it has looked up.
    const found = JSON.stringify(paths.map((path) => answerAt(request, path)));
    if (readsClock(request.key) || readsClock(found) || mayReadClock(source)) return;
    if (this.#wasEdited()) return;
    const header: Header = KeelsonError.is(output)
      ? { id, failure: { message: output.message, fix: output.fix } }
      : { id };
    const text = `${JSON.stringify(header)}\n${KeelsonError.is(output) ? "" : output}`;
    this.#cache.write(this.#keyOf(request, paths), text);
    if (request.answers === undefined) return;
    const others = this.#knownPaths(request).filter((each) => each.join() !== paths.join());
    this.#cache.write(this.#keyOf(request), JSON.stringify([paths, ...others].slice(0, maxPathLists)));
  }

  /** A local chart may have been edited while helm ran. */
  #wasEdited(): boolean {
    const { source } = this.#chart;
    const isUntouched = this.#times !== undefined && fileTimes(source) === this.#times;
    return !isUntouched && contentDigest(source) !== this.#content;
  }

  /** What earlier renders have looked up, which depends on what they have found. */
  #knownPaths(request: RenderRequest): readonly (readonly string[])[] {
    if (request.answers === undefined) return [[]];
    return JSON.parse(this.#cache.read(this.#keyOf(request)) ?? "[]") as string[][];
  }

  #keyOf(request: RenderRequest, paths?: readonly string[]): string {
    const answers = paths?.map((path) => [path, answerAt(request, path)]);
    return JSON.stringify([this.#basis, request.key, request.sample, answers]);
  }
}

/** Starts a process of helm. */
export function execute(request: RenderRequest): () => Execution {
  const wait = request.start();
  return () => ({ ...wait(), id: randomUUID() });
}

/** What `lookup` finds at a path. */
export function answerAt({ answers }: RenderRequest, path: string): ApiAnswer | undefined {
  return answers?.get(path)?.status === 404 ? undefined : answers?.get(path);
}

interface Chart {
  readonly helm: Helm;
  readonly source: ChartSource;
  /** The construct's path, which its errors name. */
  readonly path: string;
}

interface Header {
  readonly id: string;
  readonly failure?: Pick<KeelsonError, "message" | "fix">;
}

/** Raise this if an entry, or what helm gets for the same `RenderRequest.key`, changes. */
const format = 1;
const maxPathLists = 16;

/**
 * Helm has one exit code for all failures, and one of the computer must not outlast its repair. Those of a chart name a
 * template, or a kind that it has rendered. So does a `lookup` whose connection to the stand-in has failed.
 */
function isChartsOwn({ code, message }: KeelsonError): boolean {
  if (/http:\/\/127\.0\.0\.1:|reading response body/u.test(message)) return false;
  return code === "KEELSON_COMMAND_FAILED" && /\/templates\/\S+:\d+|no matches for kind/u.test(message);
}
