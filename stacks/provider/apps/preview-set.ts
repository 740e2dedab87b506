import { createHash } from "node:crypto";
import { secretsIn } from "../../../delivery/diff.ts";
import { compareReleases } from "../../../delivery/preview/compare-releases.ts";
import {
  type FormatOptions,
  formatPreviews,
  shortestDistinctSecret,
  summaryOf,
} from "../../../delivery/preview/format-previews.ts";
import { changedKinds } from "../../../delivery/preview/preview.ts";
import type { ApplyOptions, KubeObject, Preview, TargetCluster } from "../../../delivery/index.ts";
import { missingPrerequisites } from "../../../delivery/plan/prerequisites.ts";
import { openSession } from "../../../delivery/api/session.ts";
import { isUnreachable } from "../../../internal/kube/unreachable.ts";
import { KeelsonError } from "../../../internal/errors.ts";
import { clusterKind } from "../../../internal/kube/model/kinds.ts";
import { valueAt } from "../../../internal/kube/model/fields.ts";
import { problemsIn } from "../../../internal/validation/problems-in.ts";
import { failedWebhookIn } from "../../../internal/kube/status.ts";
import { objectsInState, objectsOfSet } from "../../state/set-inputs.ts";
import { isDrivenByFleet } from "../backend/watched-clusters.ts";
import { describeFailure } from "../core/failure.ts";
import type { Call } from "../core/resource.ts";
import { onCluster } from "./app-cluster.ts";
import { concealedOf, deployedReleases, storesOf } from "./read-set.ts";
import type { AppliedSetInputs, PriorSet } from "./set-properties.ts";
import { declaredBeside } from "./stack-owner.ts";

/** With the value `full`, a preview shows all fields. */
const formVariable = "KEELSON_PREVIEW";
const shortFormLines = 200;

const accessReview = clusterKind(
  "authorization.k8s.io/v1",
  "SelfSubjectAccessReview",
  "selfsubjectaccessreviews",
);

/** A set as the program declares it, and as the state has it. */
interface SetChange {
  readonly inputs: AppliedSetInputs;
  readonly prior: PriorSet | undefined;
}

/**
 * Reports what a release would change, by a dry run. If the cluster lacks a CRD, a namespace or a working webhook, it warns,
 * compares with the state, and returns false. Another step of the same update may provide what is missing, and a failed
 * preview would keep that step from running.
 */
export async function previewSet(
  call: Call,
  change: SetChange,
  { target, objects }: { readonly target: TargetCluster; readonly objects: readonly KubeObject[] },
  options: ApplyOptions,
): Promise<boolean> {
  try {
    const changingKinds = call.backend.delivery.changingKinds.get(change.inputs.cluster) ?? [];
    const previews = await call.backend.delivery.preview(target, objects, { ...options, changingKinds });
    rememberKinds(call, change, changedKinds(objects, previews));
    show(call, change, previews, [objects, ...(await deployedReleases(call, change.prior))]);
    return true;
  } catch (error) {
    if (isUnreachable(error)) throw error;
    if (isOnlyWebhookDown(error))
      call.warn(
        `${target.name}: the update fails unless a webhook is repaired first. ${describeFailure(error)}`,
      );
    else {
      const session = openSession(target, [], options);
      const missing = await missingPrerequisites(session, objects, options.inventory.namespace).catch(
        () => [],
      );
      if (missing.length === 0) throw error;
      call.warn(
        `${target.name}: cannot validate the app's changes, because the cluster lacks ${missing.join(", ")}. The update fails unless a new add-on, or a resource in the Workload's dependsOn, creates what is missing`,
      );
    }
    await previewFromState(call, change, "the cluster is not ready for these objects");
    return false;
  }
}

/** Reports how the declared objects differ from those in the state. `why` says why there is no dry run. */
export async function previewFromState(call: Call, change: SetChange, why: string): Promise<void> {
  const { inputs, prior } = change;
  const objects =
    inputs.release === undefined
      ? (objectsInState(inputs) ?? objectsInState(inputs.preview ?? {}))
      : await objectsOfSet(inputs, storesOf(call));
  if (objects === undefined) {
    call.inform(`${inputs.cluster}: cannot preview the app's changes, because ${why}`);
    return;
  }
  const oldestFirst = (await deployedReleases(call, prior)).toReversed();
  const caveat = `Compared with the state, without validation or drift, because ${why}`;
  const previews = compareReleases(oldestFirst, objects, inputs.inventory, declaredBeside(call, inputs));
  rememberKinds(call, change, changedKinds(objects, previews));
  show(call, change, previews, [objects, ...oldestFirst], caveat);
}

/** The sets that depend on this one are previewed later, and still meet the cluster's current CRDs. */
function rememberKinds(
  { backend }: Call,
  { inputs: { cluster } }: SetChange,
  kinds: readonly string[],
): void {
  const { changingKinds } = backend.delivery;
  changingKinds.set(cluster, [...(changingKinds.get(cluster) ?? []), ...kinds]);
}

/**
 * Compares with the state if the cluster is unreachable or its credentials are read-only. The update may first start a machine
 * or open a firewall, and may have other credentials.
 *
 * @throws `error`, if it has any other cause
 */
export async function previewWithoutCluster(call: Call, change: SetChange, error: unknown): Promise<void> {
  if (isUnreachable(error)) {
    const [why = ""] = error.message.split("\n");
    call.warn(
      `Cluster "${change.inputs.cluster}" is unreachable, so its changes cannot be validated: ${why}`,
    );
    return previewFromState(call, change, "the cluster is unreachable");
  }
  if (!(await isReadOnly(call, change.inputs, error))) throw error;
  return previewFromState(call, change, "the credentials are read-only");
}

/** Whether the API server has refused a preview, and its credentials could not apply any release of the set. */
async function isReadOnly(
  call: Call,
  { access = "", inventory }: AppliedSetInputs,
  error: unknown,
): Promise<boolean> {
  if (!problemsIn(error).every(({ code }) => code === "KEELSON_API_REFUSED")) return false;
  const spec = { resourceAttributes: { verb: "patch", resource: "secrets", ...inventory } };
  try {
    const review = await onCluster(call, access, ({ api }) =>
      api.create(accessReview, { spec }, { isRepeatable: true }),
    );
    return valueAt(review, "status.allowed") === false;
  } catch (failure) {
    // The caller reports the refusal itself.
    if (KeelsonError.is(failure)) return false;
    throw failure;
  }
}

function show(
  call: Call,
  change: SetChange,
  previews: readonly Preview[],
  releases: readonly (readonly KubeObject[])[],
  caveat?: string,
): void {
  const { inputs } = change;
  const first = firstClusterWith(call, previews, inputs.cluster);
  const text =
    first === inputs.cluster
      ? formatPreviews(previews, { secrets: secretsOf(change, releases), limit: limitOf(change) })
      : `${summaryOf(previews)}: the same changes as on cluster "${first}"`;
  call.inform(`${inputs.cluster}: ${text}${caveat === undefined ? "" : `\n${caveat}`}`);
}

/** The first cluster of this run that has the same changes. A deleted object's fields are not shown, and do not count. */
function firstClusterWith({ backend }: Call, previews: readonly Preview[], cluster: string): string {
  if (previews.every(({ action }) => action === "unchanged")) return cluster;
  const shown = previews.map((each) => (each.action === "pruned" ? { ...each, changes: [] } : each));
  const digest = createHash("sha256").update(JSON.stringify(shown)).digest("hex");
  const first = backend.delivery.shownPreviews.get(digest) ?? cluster;
  backend.delivery.shownPreviews.set(digest, first);
  return first;
}

/** The secret values, new and old, that objects other than Secrets may hold. */
function secretsOf({ inputs, prior }: SetChange, releases: readonly (readonly KubeObject[])[]): string[] {
  const copied = releases
    .flat()
    .flatMap(secretsIn)
    .filter(({ length }) => length >= shortestDistinctSecret);
  return [...new Set([...concealedOf(inputs, prior), ...copied])];
}

function limitOf({ inputs, prior }: SetChange): FormatOptions["limit"] {
  if (process.env[formVariable] === "full") return undefined;
  const command = `${formVariable}=full ${isDrivenByFleet() ? "keelson fleet" : "pulumi"} preview`;
  // All objects of a new cluster are new, including those of its add-ons.
  return { command, lines: inputs.access === undefined && prior === undefined ? 0 : shortFormLines };
}

function isOnlyWebhookDown(error: unknown): boolean {
  return problemsIn(error).every(({ message }) => failedWebhookIn(message) !== undefined);
}
