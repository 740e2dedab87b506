import { Chart } from "cdk8s";
import { Construct } from "constructs";
import { explain, reportDraft } from "../checks/findings.ts";
import type { ConfigValue } from "../config/source.ts";
import { Draft, type FilledDefault } from "../core/draft.ts";
import { addExceptions } from "../core/exceptions.ts";
import type { Exception, Finding } from "../core/finding.ts";
import { type Identity, identify } from "../core/identity.ts";
import { checkLabelName } from "../core/names.ts";
import { PatchedObjects } from "../core/patched-objects.ts";
import { profileOf } from "../core/profile.ts";
import type { AppReference, Caller } from "../networking/access.ts";
import { addAllowedPeer, type AllowedPeer } from "../networking/network-policy-rules.ts";
import { hostOf } from "../networking/uses/resolve.ts";
import { Application } from "../workloads/base/application.ts";
import { podMonitorOf } from "../workloads/base/metrics.ts";
import { addPostgresAlerts } from "./alerts.ts";
import { archiveOf, maxAgeOf, objectStoreOf, scheduledBackupOf, sourceOf } from "./backup.ts";
import { checkBuckets, checkRestore } from "./check-backup.ts";
import { checkServiceNames, checkSharedFolder } from "./check-neighbours.ts";
import { checkCluster, checkPostgres } from "./check.ts";
import { clusterOf, defaultDatabase } from "./cluster.ts";
import { metricsPort, networkPolicyOf, podSelectorOf, postgresPort } from "./network.ts";
import type { PostgresArchive, PostgresProps, PostgresVersion } from "./props.ts";
import { databaseOf } from "./extensions.ts";
import { checkSidecarSize, isSidecarSized } from "./sidecar-size.ts";

/**
 * A replicated PostgreSQL database that the CloudNativePG operator runs. A workload that names it in `uses` gets its
 * URL and password, and may connect to it. The database is kept when you remove the construct, unless `whenDeleted` is
 * `"Delete"`.
 *
 * @example
 * const db = new Postgres(chart, "db", { version: 17, size: "20Gi" });
 * new Worker(chart, "mailer", { image: "ghcr.io/acme/mailer:1.4.2", uses: { db } });
 * @see https://cloudnative-pg.io/docs/
 */
export class Postgres extends Construct implements AppReference {
  /** The name of CloudNativePG's `Cluster`. */
  readonly clusterName: string;
  /** The name of the Service that leads to the primary: `<clusterName>-rw`. */
  readonly name: string;
  /** The chart's namespace, or undefined if the chart has none. */
  readonly namespace: string | undefined;
  /** PostgreSQL's port. */
  readonly port: number = postgresPort;
  /** The labels that select the instances. */
  readonly podSelector: Readonly<Record<string, string>>;
  /** The major version of PostgreSQL. */
  readonly version: PostgresVersion;
  /** The name of the app's database and of its owner. */
  readonly database: string;
  /** Where the backups are, or undefined without `backup`. */
  readonly archive: PostgresArchive | undefined;
  /** For `uses`: read-only connections to the replicas, which may lag. With one instance, they lead to the primary. */
  readonly readOnly: AppReference;
  readonly #clients: AllowedPeer<Caller>[] = [];

  constructor(scope: Construct, id: string, props: PostgresProps) {
    super(scope, id);
    const draft = new Draft(this, props.allow);
    const identity = identify(this, draft, props.name);
    if (!draft.hasErrors) checkLabelName(draft, props.name === undefined ? "id" : "name", identity.name, 50);
    this.clusterName = identity.name;
    this.name = `${identity.name}-rw`;
    this.namespace = Chart.of(this).namespace;
    this.podSelector = podSelectorOf(identity.name);
    this.version = props.version;
    this.database = props.database ?? defaultDatabase;
    this.readOnly = this.#through(`${identity.name}-${props.instances === 1 ? "r" : "ro"}`);
    const isReadable = checkPostgres(draft, props);
    const objects = new PatchedObjects(draft, props.patch, patchable);
    reportDraft(this, draft, () =>
      isReadable ? [...this.#checkAtSynthesis(props), ...objects.findLost()] : [],
    );
    if (!isReadable) return;
    this.archive = archiveOf(identity.name, props);
    checkRestore(draft, identity.name, props);
    if (draft.hasErrors) return;
    for (const peer of props.access?.from ?? []) {
      this.allowFrom(peer);
      if (peer instanceof Application) peer.allowTo(this);
    }
    this.#build(draft, identity, props, objects);
    addPostgresAlerts(this, draft, identity, props);
    checkSharedFolder(draft, this);
  }

  /** References one key of the Secret that the operator generates for the database's owner, for use in `env`. */
  value(key: "username" | "password" | "uri" | "jdbc-uri" | "pgpass"): ConfigValue {
    const { clusterName, namespace } = this;
    const objectName = `${clusterName}-app`;
    return { source: { kind: "secret", objectName, namespace, keys: undefined, revision: undefined }, key };
  }

  /** Returns the variables that `uses` sets besides the host and the port. */
  variables(): Readonly<Record<string, string | ConfigValue>> {
    const { database } = this;
    return { name: database, user: database, password: this.value("password"), url: this.value("uri") };
  }

  /** Allows a client to connect, like `access.from`. */
  allowFrom(peer: Caller): void {
    addAllowedPeer(this.#clients, { peer });
  }

  /** Lists the defaults that were applied to this database, each with its reason. */
  explain(): readonly FilledDefault[] {
    return explain(this);
  }

  /** The operator's Secret has no URL for its other Services. Its passwords are alphanumeric, so they need no escaping. */
  #through(name: string): AppReference {
    const { namespace, port, podSelector } = this;
    const service = { name, namespace, port, podSelector };
    return {
      ...service,
      variables: (prefix) => ({
        ...this.variables(),
        url: `postgresql://${this.database}:$(${prefix}_PASSWORD)@${hostOf(service)}:${port}/${this.database}`,
      }),
      allowFrom: (peer) => {
        this.allowFrom(peer);
      },
    };
  }

  #build(draft: Draft, identity: Identity, props: PostgresProps, objects: PatchedObjects): void {
    const { backup, whenDeleted = "Retain" } = props;
    const { archive } = this;
    const { monitoring } = profileOf(this);
    addExceptions(this, expected);
    objects.add(this, "networkPolicy", () =>
      networkPolicyOf(identity, whenDeleted, {
        self: this,
        clients: this.#clients,
        profile: profileOf(this),
      }),
    );
    // A store's first rendering only fixes its metadata, and the rest of the namespace may not exist by then.
    const isSized = (id: string): boolean => !this.node.tryFindChild(id) || isSidecarSized(this, props);
    const source = sourceOf(props);
    if (source)
      objects.add(this, "restoreStore", () =>
        objectStoreOf(identity, "restore", source, { whenDeleted }, isSized("restoreStore")),
      );
    const cluster = clusterOf(draft, identity, props);
    objects.add(this, "cluster", () => cluster(profileOf(this)));
    this.#addExtensions(identity, props, objects);
    if (archive && backup) {
      const maxAge = maxAgeOf(draft, backup);
      const schedule = scheduledBackupOf(draft, identity, archive, backup);
      objects.add(this, "objectStore", () =>
        objectStoreOf(identity, "backup", archive, { whenDeleted, maxAge }, isSized("objectStore")),
      );
      objects.add(this, "scheduledBackup", () => schedule);
    }
    if (monitoring !== undefined && monitoring.finds !== "annotations") {
      const selector = { ...this.podSelector, "cnpg.io/podRole": "instance" };
      objects.add(this, "podMonitor", () => podMonitorOf({ ...identity, selector }, metricsPort, monitoring));
    }
  }

  #addExtensions(identity: Identity, { extensions = [] }: PostgresProps, objects: PatchedObjects): void {
    if (extensions.length === 0) return;
    objects.add(this, "database", () => databaseOf(identity, this.database, extensions));
  }

  #checkAtSynthesis(props: PostgresProps): readonly Finding[] {
    const late = new Draft(this, props.allow);
    checkCluster(late, props, profileOf(this));
    checkBuckets(late, this, props);
    const isRendered = this.node.children.length > 0;
    if (isRendered) {
      checkServiceNames(late, this);
      checkSidecarSize(late, this, props);
    }
    for (const [id, patch] of Object.entries(props.patch ?? {})) {
      if (!isRendered || patch === undefined || this.node.tryFindChild(id) !== undefined) continue;
      late.report("patch-target-missing", `patch.${id}`, {
        message: "the database does not render the object that this patch targets",
        fix: "Remove the patch, or set the property that creates the object",
      });
    }
    return late.findings;
  }
}

const patchable = [
  "cluster",
  "database",
  "objectStore",
  "restoreStore",
  "scheduledBackup",
  "networkPolicy",
  "podMonitor",
];

const expected: readonly Exception[] = [
  { code: "selects-nothing", reason: "the operator creates the pods" },
  { code: "unchecked-kind", reason: "the API server validates the operator's resources" },
];
