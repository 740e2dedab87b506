import { KeelsonError } from "../../../internal/errors.ts";
import type { Manifest } from "../../core/manifest.ts";
import { apiVersionsOf } from "./api-versions.ts";
import { mayHaveCrdsFolder } from "./chart-text.ts";
import { findLookups, type Lookup, lookupRequests } from "./lookups.ts";
import { isFromCrdsFolder } from "./renders.ts";
import { compareWithUpgrade, type UpgradeDifferences } from "./upgrade.ts";
import { changedFields, type Fields, fieldsOf, listIds, unmatchedFields } from "./fields.ts";
import {
  mentions,
  type Release,
  type Rendering,
  requestFor,
  template,
  type TemplateOptions,
  upgradeWords,
} from "./template.ts";
import {
  encryptOnlyCredentials,
  fillValues,
  isDecrypted,
  type LateInput,
  placeholder,
  withPlaceholders,
} from "./values.ts";

/** A chart as it renders with placeholders for its late values. */
export interface Outline extends Rendering {
  /** The release, with the APIs that the chart's own `crds/` folder adds. */
  readonly release: Release;
  /** The calls of `lookup` that no cluster has answered. */
  readonly lookups: readonly Lookup[];
}

/** An outline, and the fields that are not final. */
export interface Analysis extends Outline {
  readonly fields: Fields;
  /** The IDs of the fields that differ between two renders with the same values. */
  readonly generated: ReadonlySet<string>;
  /** The late values that each field depends on, by the field's ID. */
  readonly dependent: ReadonlyMap<string, readonly LateInput[]>;
  readonly upgrade: UpgradeDifferences;
  /** The name of the cluster that should have answered them. @default - there is none */
  readonly unreachable?: string;
  /** The IDs of the fields that the data of looked-up Secrets has reached. @default - none */
  readonly fromSecrets?: ReadonlySet<string>;
  /** The objects and fields that would differ if `lookup` found all of the chart's own objects. @default [] */
  readonly withheld?: readonly string[];
}

/**
 * Renders a chart only as often as it takes to know its objects and its calls of `lookup`. An analysis reuses those
 * renders.
 */
export function outline(given: Release, values: unknown, inputs: readonly LateInput[]): Outline {
  const { asInstall, rendering, lookups, render, upgradeOf } = renderInstall(given, values, inputs);
  const release = { ...asInstall, upgradeHooks: upgradeOf({ ...rendering, generated: new Set() }).hooks };
  return { ...render(release), release, lookups };
}

/**
 * Renders a chart twice to find its generated fields, and once more for each late value to find where that value goes.
 *
 * @throws KeelsonError KEELSON_INVALID_CONSTRUCT if either decides which objects or fields exist
 */
export function analyse(given: Release, values: unknown, inputs: readonly LateInput[]): Analysis {
  const { asInstall, rendering, lookups, render, upgradeOf } = renderInstall(given, values, inputs);
  const install = sample(asInstall, rendering, render);
  const upgrade = upgradeOf(install);
  const release = { ...asInstall, upgradeHooks: upgrade.hooks };
  const { compare, ...first } =
    upgrade.hooks.length === 0 ? install : sample(release, render(release), render);
  const { fields, generated } = first;
  const dependent = new Map<string, readonly LateInput[]>();
  for (const input of inputs) {
    const word = placeholder(input, "A");
    // A generated field always differs, so only its text can show that it has the value.
    const ids = compare(input).filter(
      (id) => !generated.has(id) || JSON.stringify(fields.get(id)?.value).includes(word),
    );
    // Another values file may override an encrypted one. `verifyDecrypted` finds those that the chart tests.
    if (ids.length === 0 && generated.size === 0 && !isDecrypted(input)) throw reachesNoField(release, input);
    for (const id of ids) dependent.set(id, [...(dependent.get(id) ?? []), input]);
  }
  return { ...first, release, dependent, upgrade, lookups };
}

/** The objects in which a chart generates passwords or certificates. It looks them up to keep those, as keelson does. */
export function keptObjects({ fields, generated }: Analysis): readonly Manifest[] {
  return [...generated]
    .flatMap((id) => fields.get(id) ?? [])
    .filter(
      ({ manifest, path }) =>
        path.at(-1) === "caBundle" || (/^(Secret|ConfigMap)$/u.test(manifest.kind) && path[0] !== "metadata"),
    )
    .map(({ manifest }) => manifest);
}

interface RenderOptions extends TemplateOptions {
  /** The late value that gets its other placeholder. */
  readonly varied?: LateInput | undefined;
}

type Render = (release: Release, options?: RenderOptions) => Rendering;

interface Install extends Pick<Outline, "lookups"> {
  readonly asInstall: Release;
  readonly rendering: Rendering;
  readonly render: Render;
  readonly upgradeOf: (install: Rendering & Pick<Analysis, "generated">) => UpgradeDifferences;
}

function renderInstall(given: Release, values: unknown, inputs: readonly LateInput[]): Install {
  const render: Render = (release, options) => renderWithPlaceholders(release, values, inputs, options);
  const stated = withPlaceholders(values, inputs);
  const checksSchema = inputs.length === 0;
  const mayUpgrade = mentions(given, stated, upgradeWords);
  const renderSideBySide = (release: Release, isFinal: boolean): Rendering => {
    // The search for `lookup` also shows a chart that generates nothing, because it has the same output.
    const [second = requestFor(release, stated, { checksSchema, sample: 1 }), ...more] = lookupRequests(
      release,
      stated,
      checksSchema,
    );
    if (mayUpgrade) more.push(requestFor(release, stated, { checksSchema, isUpgrade: true }));
    // The APIs of a `crds/` folder are among the inputs of every later render.
    const ahead = isFinal ? [second, ...more] : mayHaveCrdsFolder(release.source) ? [] : [second];
    const requests = [requestFor(release, stated, { checksSchema }), ...ahead];
    if (release.withCluster === undefined) for (const request of requests) release.renders.prepare(request);
    return render(release);
  };
  // `helm install` creates these CRDs before it renders the templates.
  const own = renderSideBySide(given, false)
    .objects.filter(isFromCrdsFolder)
    .flatMap(({ manifest }) => apiVersionsOf(manifest as object));
  const asInstall = { ...given, apiVersions: [...new Set([...given.apiVersions, ...own])] };
  return {
    asInstall,
    rendering: renderSideBySide(asInstall, true),
    lookups: findLookups(asInstall, stated, { isRenderable: true, checksSchema }),
    render,
    upgradeOf: (install) =>
      mayUpgrade
        ? compareWithUpgrade(asInstall, install, (number) =>
            render(asInstall, { isUpgrade: true, sample: number }),
          )
        : { hooks: [], ignored: [] },
  };
}

interface Sample extends Rendering, Pick<Analysis, "fields" | "generated"> {
  /** Renders the chart again, and returns the IDs of the fields that differ. */
  readonly compare: (varied?: LateInput) => readonly string[];
}

function sample(release: Release, first: Rendering, render: Render): Sample {
  const fields = fieldsOf(first.objects, release.namespace);
  const compare = (varied?: LateInput): readonly string[] => {
    const other = fieldsOf(render(release, { varied, sample: 1 }).objects, release.namespace);
    const unmatched = unmatchedFields(fields, other);
    if (unmatched.length > 0) throw shapeVaries(release, unmatched, varied);
    return changedFields(fields, other);
  };
  return { ...first, fields, generated: new Set(compare()), compare };
}

function renderWithPlaceholders(
  release: Release,
  values: unknown,
  inputs: readonly LateInput[],
  { varied, ...options }: RenderOptions = {},
): Rendering {
  if (inputs.length === 0) return template(release, values, options);
  const words = inputs.map((input) => placeholder(input, input === varied ? "B" : "A"));
  try {
    // The chart's schema is applied to the real values later.
    return template(release, fillValues(values, inputs, words), { ...options, checksSchema: false });
  } catch (error) {
    if (!KeelsonError.is(error)) throw error;
    const names = listIds(inputs.map(({ name }) => name));
    throw new KeelsonError(error.code, error.message, {
      fix: `${error.fix}. In this render, a word stood for each of the late values ${names}. If the chart rejects that, pass a plain value${inputs.some(isDecrypted) ? `. ${encryptOnlyCredentials}` : ""}`,
    });
  }
}

function shapeVaries({ path }: Release, ids: readonly string[], input: LateInput | undefined): KeelsonError {
  const cause = input === undefined ? "a random value" : `the late value "${input.name}"`;
  return new KeelsonError(
    "KEELSON_INVALID_CONSTRUCT",
    `Cannot render chart "${path}": ${cause} decides the name or presence of ${listIds(ids)}`,
    {
      fix:
        input === undefined
          ? "Set fixed names in the chart's values, or disable those objects"
          : isDecrypted(input)
            ? encryptOnlyCredentials
            : `Pass a plain value as ${input.name}`,
    },
  );
}

function reachesNoField({ path }: Release, { name }: LateInput): KeelsonError {
  return new KeelsonError(
    "KEELSON_INVALID_CONSTRUCT",
    `Cannot render chart "${path}": the late value "${name}" is not written to any field`,
    {
      fix: "Check its name against the chart's values. If the chart only tests or converts it, pass a plain value",
    },
  );
}
