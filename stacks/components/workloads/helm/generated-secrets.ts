import { createHash } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import * as pulumi from "@pulumi/pulumi";
import type { OpenChart, OpenField } from "../../../../constructs/manifests/helm/engine.ts";
import { isSameJson } from "../../../../constructs/values/json.ts";
import { isUnreachable } from "../../../../internal/kube/unreachable.ts";
import { KeelsonError } from "../../../../internal/errors.ts";
import { stableJson } from "../../../../internal/validation/stable-json.ts";
import type { Cluster } from "../../../cluster/cluster.ts";
import { readLive } from "../../../guard/for-each-live.ts";
import { lastOutputs } from "../../../pulumi-internals/last-outputs.ts";
import { type Candidate, keepGenerated, type KeptValue } from "./generated-values.ts";
import { doubtAbout } from "./kept-warnings.ts";
import { engineLog } from "../../../pulumi-internals/engine-log.ts";

/** The final value of each open field of a chart, by its ID. */
export type FieldValues = Readonly<Record<string, unknown>>;

/** By Workload, and then by their name. */
const declared = new WeakMap<pulumi.Resource, Map<string, GeneratedSecrets>>();

/** The values of a chart that generates some. A second rendering, for a held cluster, keeps those of the first. */
export function generatedValues(
  chart: OpenChart,
  resolved: pulumi.Output<readonly unknown[]>,
  cluster: Cluster,
  parent: pulumi.Resource,
): pulumi.Output<FieldValues> {
  const name = `${cluster.name}/${chart.path}`;
  const known = declared.get(parent) ?? new Map<string, GeneratedSecrets>();
  const first = known.get(name);
  if (first !== undefined) return first.valuesOf(chart, resolved);
  const secrets = new GeneratedSecrets(chart, resolved, cluster, parent);
  declared.set(parent, known.set(name, secrets));
  return secrets.values;
}

/** Keeps the values that a chart generates for one cluster, as a secret in the stack's state. */
class GeneratedSecrets extends pulumi.ComponentResource {
  readonly values: pulumi.Output<FieldValues>;
  readonly #record: pulumi.Output<string>;
  readonly #chart: OpenChart;
  readonly #cluster: Cluster;

  constructor(
    chart: OpenChart,
    resolved: pulumi.Output<readonly unknown[]>,
    cluster: Cluster,
    parent: pulumi.Resource,
  ) {
    super("keelson:index:GeneratedSecrets", `${cluster.name}/${chart.path}`, {}, { parent });
    this.#chart = chart;
    this.#cluster = cluster;
    const last = lastOutputs(this).then(({ kept }) => readRecord(kept));
    const result = resolved.apply(async (values) => await this.#complete(chart, values, await last));
    this.values = result.apply(({ values }) => values);
    this.#record = result.apply(({ record }) => JSON.stringify(record));
    // An update plan accepts any value for an unknown one. Pulumi would print a value that it refuses.
    // It must wait for `last`, which would otherwise read the new outputs.
    const kept = pulumi.runtime.isDryRun()
      ? pulumi.output(last.then(() => pulumi.unknown))
      : pulumi.secret(this.#record);
    this.registerOutputs({ kept });
  }

  /** The values for another rendering of the chart. */
  valuesOf(chart: OpenChart, resolved: pulumi.Output<readonly unknown[]>): pulumi.Output<FieldValues> {
    return this.#record.apply((record) =>
      resolved.apply(async (values) => (await this.#complete(chart, values, readRecord(record))).values),
    );
  }

  async #complete(
    chart: OpenChart,
    resolved: readonly unknown[],
    last: StoredRecord,
  ): Promise<{ values: FieldValues; record: StoredRecord }> {
    const pairFrom = async (sample: number): Promise<readonly [Draw["one"], Draw["one"]]> => [
      await chart.render(resolved, sample),
      await chart.render(resolved, sample + 1),
    ];
    const pair = await pairFrom(0);
    // A chart may generate a value only for a placeholder. Keeping that field would hold back a change of the real value.
    const generated = chart.fields.filter(
      ({ id, isGenerated, isChecksum }) =>
        isGenerated &&
        (isChecksum || chart.lateValues.length === 0 || !isSameJson(pair[0].get(id), pair[1].get(id))),
    );
    const live = await this.#liveValues(generated, last);
    const draw = ([one, other]: typeof pair): Draw => {
      const candidates = generated.map((field): Candidate => ({
        id: field.id,
        samples: [decode(field, one.get(field.id)), decode(field, other.get(field.id))],
        generation: field.generation,
        isOpaque: field.path.includes("metadata"),
        kept: last.fields[field.id],
        live: decode(field, live.get(field.id)),
      }));
      return { one, candidates, kept: new Map(keepGenerated(chart.path, candidates)) };
    };
    const first = draw(pair);
    const suffices = chart.freshSample === 0 || confirms(first, last);
    const { one, candidates, kept } = suffices ? first : draw(await pairFrom(chart.freshSample));
    const valueOf = (field: OpenField): unknown =>
      kept.has(field.id) ? encode(field, kept.get(field.id)?.value) : one.get(field.id);
    const config = chart.fields.filter(({ object }) => /^(Secret|ConfigMap)$/u.test(object.kind));
    const basis = digestOf([chart.configDigest, config.filter(({ isChecksum }) => !isChecksum).map(valueOf)]);
    // A checksum restarts pods when their configuration changes. The chart has computed it from the random values of one
    // render, so it is replaced by one that follows the kept values.
    for (const { id, generation, isChecksum } of generated) {
      const isNew = last.fields[id] === undefined && !live.has(id);
      if (isChecksum && (isNew || (last.basis ?? basis) !== basis))
        kept.set(id, { value: basis, generation });
    }
    const inputs = digestOf([chart.valuesDigest, resolved]);
    this.#warn(candidates, kept, (last.inputs ?? inputs) !== inputs);
    return {
      values: Object.fromEntries(chart.fields.map((field) => [field.id, valueOf(field)])),
      // A field that the chart no longer has may come back, and its data may have stayed.
      record: { version: 1, basis, inputs, fields: { ...last.fields, ...Object.fromEntries(kept) } },
    };
  }

  /** As with Helm's `lookup`, a Secret in the cluster decides. Other objects are read only to adopt their values. */
  async #liveValues(fields: readonly OpenField[], last: StoredRecord): Promise<ReadonlyMap<string, unknown>> {
    const unknown = fields.filter(({ id }) => last.fields[id] === undefined);
    const wanted = fields.filter((field) => field.object.kind === "Secret" || unknown.includes(field));
    try {
      const objects = await readLive(
        this.#cluster,
        wanted.map(({ object }) => object),
      );
      const found = wanted.map(
        ({ id, valueIn }, index) => [id, objects[index] && valueIn(objects[index])] as const,
      );
      return new Map(found.filter(([, value]) => value !== undefined));
    } catch (cause) {
      if (!isUnreachable(cause)) throw cause;
      if (unknown[0] === undefined) return new Map();
      throw new KeelsonError(
        "KEELSON_API_UNAVAILABLE",
        `Cannot generate "${unknown[0].id}" of chart "${this.#chart.path}": cluster "${this.#cluster.name}" is unreachable, and may already have a value`,
        {
          fix: "Run the command again when the cluster is reachable, or set the value in the chart's values",
          cause,
        },
      );
    }
  }

  #warn(
    candidates: readonly Candidate[],
    kept: ReadonlyMap<string, KeptValue>,
    haveValuesChanged: boolean,
  ): void {
    for (const candidate of candidates) {
      const value = kept.get(candidate.id);
      const isKept = value !== undefined && value.value !== candidate.samples[0];
      const doubt = isKept ? doubtAbout(candidate, value, haveValuesChanged) : undefined;
      if (doubt === undefined) continue;
      const fix = `To replace it, list it in the "regenerate" property of chart "${this.#chart.path}"`;
      void engineLog.warn(`The generated value "${candidate.id}" ${doubt}. ${fix}`, this);
    }
  }
}

/** The generated values that follow from two renders. */
interface Draw {
  readonly one: ReadonlyMap<string, unknown>;
  readonly candidates: readonly Candidate[];
  readonly kept: Map<string, KeptValue>;
}

/** Whether the renders supply nothing, because each field stays as the state has it. */
function confirms({ kept }: Draw, last: StoredRecord): boolean {
  return [...kept].every(([id, { value }]) => isDeepStrictEqual(value, last.fields[id]?.value));
}

interface StoredRecord {
  readonly version: 1;
  /** The digest that the checksums follow. */
  readonly basis?: string;
  /** The digest of the chart's values. */
  readonly inputs?: string;
  readonly fields: Readonly<Record<string, KeptValue>>;
}

function readRecord(output: unknown): StoredRecord {
  const text: unknown = pulumi.runtime.unwrapRpcSecret(output);
  return typeof text === "string" ? (JSON.parse(text) as StoredRecord) : { version: 1, fields: {} };
}

/** Latin-1 carries any bytes as text. */
function decode(field: OpenField, value: unknown): unknown {
  return isBase64(field) && typeof value === "string"
    ? Buffer.from(value, "base64").toString("latin1")
    : value;
}

function encode(field: OpenField, value: unknown): unknown {
  return isBase64(field) && typeof value === "string"
    ? Buffer.from(value, "latin1").toString("base64")
    : value;
}

function isBase64({ object, path }: OpenField): boolean {
  return (object.kind === "Secret" && path[0] === "data") || path.at(-1) === "caBundle";
}

function digestOf(value: unknown): string {
  return createHash("sha256").update(stableJson(value)).digest("hex");
}
