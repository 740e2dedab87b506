import type { App, AppId, Clusters, Program, StackId } from "./declarations.ts";

/** One Pulumi command. */
export interface Command {
  readonly run: "up" | "preview" | "refresh" | "destroy" | "cancel" | "rename";
  readonly refresh?: boolean;
  readonly runProgram?: "flag" | "variable";
  readonly continueOnError?: boolean;
  readonly clearPendingCreates?: boolean;
  /** Sets PULUMI_K8S_DELETE_UNREACHABLE. */
  readonly deleteUnreachable?: boolean;
  /** Sets PULUMI_K8S_ENABLE_PATCH_FORCE. */
  readonly patchForce?: boolean;
  /** Sets KEELSON_TAKE_OVER. */
  readonly takeOver?: boolean;
  /** Replaces every resource of this type, such as "ClusterHosts". */
  readonly replace?: string;
  readonly target?: AppId;
  /** Leaves out the set of this app, as keelson advises if its release keeps failing. */
  readonly exclude?: AppId;
  /** Narrows a `target` or `exclude` of "shop" to one of its two Workloads. */
  readonly part?: "main" | "backend";
  /** Runs `keelson up --only` for the `target`, instead of Pulumi. */
  readonly isOnly?: boolean;
  /** Kills Pulumi and its plugins at this change to a cluster or host, counted from 1. */
  readonly killAt?: number;
  /** Runs this and later commands in a new, empty home folder. */
  readonly newHome?: boolean;
}

export type Edit =
  | { readonly edit: AppId; readonly to: Partial<App> }
  | { readonly edit: "clusters"; readonly to: Partial<Clusters> };

/** Something that happens to the stack's own cluster, to its hosts or to the project. */
export type Disturbance =
  | {
      readonly event: "delete" | "change field" | "annotate consent";
      readonly path: string;
      readonly cluster?: StackId;
    }
  | { readonly event: "replace cluster"; readonly sameAddress: boolean }
  | { readonly event: "cluster reachable" | "worker reachable"; readonly is: boolean }
  | { readonly event: "revoke token" | "host drift" | "project setting" };

/** The app "shop" goes to a third stack, the heir, and back. Only the heir's `up` and `destroy` are part of these. */
export type StackMove =
  | { readonly event: "app leaves" | "app returns"; readonly by: "state move" | "annotation" }
  | { readonly event: "heir is destroyed" };

export type Event =
  | Disturbance
  | { readonly event: "database degraded"; readonly is: boolean }
  /** A third stack deploys an app into the Namespace of this one, until it is destroyed. */
  | { readonly event: "guest arrives"; readonly namespace: AppId; readonly engine: "set" | "objects" }
  | { readonly event: "guest leaves" };

/** What the event "change field" writes to a ConfigMap. */
export const changedField = { metadata: {}, data: { version: "by hand" } };

/** A step, without the stack that it applies to. */
export type Action = Command | Edit | Event | StackMove;
export type Step = Action & { readonly stack: StackId };

/** Stands for the steps that the manual prescribes in the state that the stack is then in. */
export interface Remedy {
  /** "converge" is "update", followed by a preview that must show no changes. */
  readonly remedy: "update" | "converge" | "undo mix-up" | "destroy";
}

export type PlannedStep = (Action | Remedy) & { readonly stack: StackId };

export function isStackMove(event: Event | StackMove): event is StackMove {
  return "by" in event || event.event === "heir is destroyed";
}

export function edited(program: Program, step: Edit): Program {
  if (step.edit === "clusters") return { ...program, ...step.to };
  return { ...program, apps: { ...program.apps, [step.edit]: { ...program.apps[step.edit], ...step.to } } };
}
