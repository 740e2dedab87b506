/** Collects a cluster's answers to the `lookup` calls of one chart. */
import { KeelsonError } from "../../../internal/errors.ts";
import { itemsAt, text } from "../../../internal/kube/model/fields.ts";
import type { Manifest } from "../../core/manifest.ts";
import type { ApiAnswer, LiveCluster } from "./engine.ts";
import { isSecret } from "./fields.ts";
import { Interruption, withoutBlocking } from "./helm-thread.ts";
import { safeFailure, secretDisguises } from "./looked-up-secrets.ts";
import type { Render } from "./renders.ts";
import { discoveryOf, unmappedKinds } from "./stand-in.ts";
import type { Release, RunHelm } from "./template.ts";

/** Shows a chart another version of a live object, or none. */
export type View = (live: Manifest) => Manifest | undefined;

/**
 * A render finds nothing at a path that has not been read. It is repeated if the cluster then has something there. Each
 * path is read once.
 */
export class ClusterAnswers {
  /** The paths that the latest render has requested. */
  lastPaths: readonly string[] = [];
  readonly #release: Release;
  readonly #cluster: LiveCluster;
  readonly #answers = new Map<string, ApiAnswer>();
  /** The APIs that the cluster lacks, but gets from the app or an add-on. */
  readonly #coming = new Set<string>();
  /** Helm 4 fails if it has rendered a kind that discovery does not list. */
  readonly #renderedKinds = new Set<string>();
  #rounds = 0;

  constructor(release: Release, cluster: LiveCluster) {
    this.#release = release;
    this.#cluster = cluster;
    // Most calls are for the core API. The render that has found them then already shows what to read.
    this.#answers.set("/api/v1", discoveryOf(release).get("/api/v1") ?? notFound);
  }

  /** All objects that the chart has found. */
  get found(): readonly Manifest[] {
    return [...this.#answers.values()].flatMap(objectsIn);
  }

  isMissing(path: string): boolean {
    return this.#answers.get(path)?.status === 404;
  }

  /** The release, with `lookup` answered. Render it only inside `attempt`. */
  seenBy(release: Release, view: View = (live) => live): Release {
    return { ...release, withCluster: (run) => this.#render(run, view) };
  }

  /**
   * Runs `work` until its renders have all their answers. A failure of `work` is returned.
   *
   * @throws the errors of the cluster's `get`
   */
  attempt<Result>(work: () => Result): Promise<Result | KeelsonError> {
    return withoutBlocking(() => resultOf(work));
  }

  #render(run: RunHelm, view: View): Render["output"] {
    const { output, paths } = this.#run(run, view);
    const unanswered = new Set(paths.filter((path) => !this.#answers.has(path)));
    if (unanswered.size > 0) throw new Interruption(this.#read([...unanswered]));
    this.lastPaths = paths;
    if (!KeelsonError.is(output)) return output;
    const seen = paths
      .flatMap((path) => objectsIn(this.#answers.get(path)))
      .flatMap((each) => view(each) ?? []);
    if (!seen.some(isSecret)) throw output;
    const others = secretDisguises.map((disguise) => () => this.#run(run, both(view, disguise)).output);
    throw safeFailure(this.#release, output, others);
  }

  #run(run: RunHelm, view: View): Render {
    const answers = new Map([...this.#answers].map(([path, answer]) => [path, shown(answer, view)]));
    const apiVersions = [...this.#release.apiVersions, ...this.#renderedKinds];
    const result = run({ ...this.#release, apiVersions, answers });
    const unmapped = unmappedKinds(result).filter((kind) => !this.#renderedKinds.has(kind));
    for (const kind of unmapped) this.#renderedKinds.add(kind);
    return unmapped.length === 0 ? result : this.#run(run, view);
  }

  /** Asks the cluster for its answers. */
  async #read(paths: readonly string[]): Promise<void> {
    if ((this.#rounds += 1) > maxRounds) {
      throw new KeelsonError(
        "KEELSON_INVALID_CONSTRUCT",
        `Cannot render chart "${this.#release.path}": it still calls lookup for new objects after ${maxRounds} renders`,
        { fix: "If the chart looks up random names, set fixed ones in its values" },
      );
    }
    const declared = discoveryOf(this.#release);
    const asked = paths.filter((path) => ![...this.#coming].some((api) => path.startsWith(`${api}/`)));
    const read = await this.#cluster.get(asked);
    for (const path of paths) {
      const answer = read.get(path) ?? notFound;
      // `helm install` creates the CRDs of crds/ before it renders, so their kinds are known but have no objects.
      const api = answer.status === 404 ? declared.get(path) : undefined;
      if (api !== undefined) this.#coming.add(path);
      this.#answers.set(path, api ?? answer);
    }
  }
}

/** The result of `work`, or the failure of its chart. */
export function resultOf<Result>(work: () => Result): Result | KeelsonError {
  try {
    return work();
  } catch (error) {
    if (KeelsonError.is(error)) return error;
    throw error;
  }
}

/** Applies two views. */
export function both(first: View, second: View): View {
  return (live) => {
    const seen = first(live);
    return seen && second(seen);
  };
}

const maxRounds = 30;
const notFound: ApiAnswer = { status: 404 };

function isList({ body }: ApiAnswer): boolean {
  return text(body, "kind").endsWith("List") && text(body, "metadata.name") === "";
}

function objectsIn(answer: ApiAnswer = notFound): readonly Manifest[] {
  const { status, body } = answer;
  if (status !== 200) return [];
  if (!isList(answer)) return text(body, "metadata.name") === "" ? [] : [body as Manifest];
  // The API server omits these two from the items.
  const type = { apiVersion: text(body, "apiVersion"), kind: text(body, "kind").replace(/List$/u, "") };
  return itemsAt(body, "items").map((item) => ({ ...type, ...(item as object) }));
}

function shown(answer: ApiAnswer, view: View): ApiAnswer {
  const objects = objectsIn(answer);
  if (objects.length === 0) return answer;
  const items = objects.flatMap((each) => view(each) ?? []);
  if (isList(answer)) return { ...answer, body: { ...answer.body, items } };
  return items[0] === undefined ? notFound : { ...answer, body: items[0] };
}
