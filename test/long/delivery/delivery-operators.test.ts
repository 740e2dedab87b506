import assert from "node:assert/strict";
import { type ApplyOptions, type DeliveryEvent, remove } from "../../../delivery/index.ts";
import { missingPrerequisites } from "../../../delivery/plan/prerequisites.ts";
import { openSession } from "../../../delivery/api/session.ts";
import type { KubeObject } from "../../../internal/kube/model/object.ts";
import { KubeApi } from "../../../internal/kube/api.ts";
import { clusterKind, Deployment, namespacedKind } from "../../../internal/kube/model/kinds.ts";
import { pause } from "../../../internal/waiting/pause.ts";
import { DeliveredApp, refusal } from "../../support/delivery/delivered-app.ts";
import { describeLong } from "../../support/harness/long.ts";
import {
  annotated,
  configMap,
  deployment,
  namespace,
  rolledOut,
  widget,
  widgetDefinition,
} from "../../support/delivery/objects.ts";
import type { App, Program } from "../../support/data/program.ts";
import { RealStack } from "../../support/data/real-stack.ts";
import type { Outcome } from "../../support/data/scenarios.ts";
import {
  caInjection,
  limitRange,
  widgetController,
  widgetWebhook,
} from "../../support/delivery/operator-objects.ts";
import { type RealApiServer, startRealApiServer } from "../../support/kube/real-api-server.ts";

describeLong("Custom resources and their operators on a real API server", () => {
  let server: RealApiServer;
  let operator: DeliveredApp;
  let other: DeliveredApp;
  let installation: readonly KubeObject[];
  let count = 0;

  before(async () => {
    server = await startRealApiServer();
  });
  after(() => server.stop());
  beforeEach(async () => {
    count += 1;
    operator = await DeliveredApp.make(server, `operator-${count}`);
    other = await DeliveredApp.make(server, `other-${count}`);
    installation = [...widgetController(), ...widgetWebhook(operator.namespace)];
  });
  afterEach(async () => {
    for (const { cluster, inventory } of [other, operator])
      await remove(cluster, { inventory, allowRemoval: true });
  });

  /** Applies objects. Each time that the apply reports a wait, the next of the operator's Deployments becomes ready. */
  async function eventsOf(
    app: DeliveredApp,
    objects: readonly KubeObject[],
    { starting = [] as string[], ...options }: Partial<ApplyOptions> & { starting?: string[] } = {},
  ): Promise<readonly string[]> {
    const events: string[] = [];
    const reports: Promise<void>[] = [];
    const onEvent = (event: DeliveryEvent): void => {
      if (event.type === "warning") events.push(`warning about ${event.object.replace(/.*\//u, "")}`);
      if (event.type === "object" && /Widget|Webhook/u.test(event.object))
        events.push(`${event.action} ${event.object.replace(/^.*?\/(\w+) .*/u, "$1")}`);
      const name = event.type === "waiting" ? starting.shift() : undefined;
      if (name === undefined) return;
      events.push(`ready ${name}`);
      reports.push(operator.report(deployment(name), rolledOut(1)));
    };
    await app.apply(objects, { patienceMs: 60_000, ...options, onEvent });
    await Promise.all(reports);
    return events;
  }

  it("applies a resource after the controller and the webhook of its own app, without wait", async () => {
    const events = await eventsOf(operator, [widget("one"), ...installation], {
      starting: ["controller", "webhook"],
    });

    assert.deepEqual(events, [
      "created ValidatingWebhookConfiguration",
      "ready controller",
      "ready webhook",
      "created Widget",
    ]);
  });

  it("applies a resource after the controller and the webhook of another app", async () => {
    await operator.apply(installation);

    const events = await eventsOf(other, [widget("one")], { starting: ["webhook", "controller"] });

    assert.deepEqual(events, ["ready webhook", "ready controller", "created Widget"]);
  });

  it("warns about an operator that does not become ready, and does not wait for an unchanged resource", async () => {
    const objects = [widget("one"), ...widgetController()];

    const first = await eventsOf(operator, objects, { timeoutSeconds: 1 });
    const second = await eventsOf(operator, objects);

    assert.deepEqual(first, ["warning about controller", "created Widget"]);
    assert.deepEqual(second, ["unchanged Widget"]);
  });

  it("fails with wait if the operator of another app does not become ready", async () => {
    await operator.apply(installation);

    await assert.rejects(
      other.apply([widget("one")], { wait: true, timeoutSeconds: 1 }),
      /controller.* to become ready/u,
    );

    assert.equal(await other.find(widget("one")), undefined);
  });

  it("does not wait for another app's operator that has lost its pods after its rollout", async () => {
    await operator.apply(widgetController());
    await operator.report(deployment("controller"), {
      ...rolledOut(1),
      readyReplicas: 0,
      availableReplicas: 0,
    });

    const events = await eventsOf(other, [widget("one")], { wait: true });

    assert.deepEqual(events, ["warning about controller", "created Widget"]);
  });

  it("applies a resource for a user who may not read its operator", async () => {
    await operator.apply(installation);
    const restricted = other.through(({ path }) => {
      if (path === "/apis/apps/v1/deployments") throw refusal(403);
    });

    await other.apply([widget("one")], { wait: true, timeoutSeconds: 1 }, restricted);

    assert.ok(await other.find(widget("one")));
  });

  it("does not hold back a resource that its operator depends on", async () => {
    const reference = `example.org/namespaces/${operator.namespace}/Widget/one`;
    const objects = widgetController().map((object) =>
      object.kind === "Deployment"
        ? annotated(object, { "config.kubernetes.io/depends-on": reference })
        : object,
    );

    assert.deepEqual(await eventsOf(operator, [widget("one"), ...objects]), ["created Widget"]);
  });

  const running = { "keelson.dev/ready-when": "status.applicationState.state=RUNNING" };
  const sparkJobs = [
    ["keeps waiting for a Spark job that runs", {}, {}, false],
    [
      "accepts a running Spark application that always restarts",
      { restartPolicy: { type: "Always" } },
      {},
      true,
    ],
    ["accepts a running Spark application by its own health rule", {}, running, true],
  ] as const;
  for (const [title, spec, annotations, isReady] of sparkJobs) {
    it(title, async () => {
      const [group, kind, plural] = ["sparkoperator.k8s.io", "SparkApplication", "sparkapplications"];
      const crd = {
        ...widgetDefinition(),
        metadata: { name: `${plural}.${group}`, annotations: { "api-approved.kubernetes.io": "unapproved" } },
        spec: { ...(widgetDefinition()["spec"] as object), group, names: { kind, plural } },
      };
      const status = { applicationState: { state: "RUNNING" } };
      const job = { ...annotated(widget("pi", spec), annotations), apiVersion: `${group}/v1`, kind, status };

      const applied = operator.apply([crd, job], { wait: true, timeoutSeconds: 5 });

      await (isReady ? applied : assert.rejects(applied, /state is RUNNING/u));
    });
  }

  it("previews a field or version that the release adds to the CRD, but no field that stays unknown", async () => {
    await operator.apply([definitionWith(["size"]), widget("one", { size: "S" })]);
    const coloured = widget("one", { size: "S", colour: "red" });

    const [, withField] = await operator.preview([definitionWith(["size", "colour"]), coloured]);
    const [, withVersion] = await operator.preview([
      definitionWith(["size", "colour"], ["v1", "v2"]),
      { ...coloured, apiVersion: "example.org/v2" },
    ]);

    assert.deepEqual([withField?.isVerified, withVersion?.isVerified], [false, false]);
    assert.deepEqual(
      withField?.changes.map(({ path }) => path),
      ["spec.colour"],
    );
    const sameSchema = annotated(definitionWith(["size"]), { release: "2" });
    await assert.rejects(operator.preview([sameSchema, coloured]), /colour: field not declared in schema/u);
  });

  it("names the fields that a CRD removes, and the storage version that prevents a rollback", async () => {
    await operator.apply([definitionWith(["size", "colour"])]);
    await other.apply([widget("one", { size: "S", colour: "red" })]);
    const noteOn = async (crd: KubeObject): Promise<string> => (await operator.preview([crd]))[0]?.note ?? "";
    const [smaller, newer] = [definitionWith(["size"]), definitionWith(["size"], ["v1", "v2"], "v2")];

    assert.equal(await noteOn(widgetDefinition()), "");
    assert.equal(await noteOn(smaller), "every Widget in the cluster loses .spec.colour");
    assert.match(await noteOn(newer), /^v2 becomes the storage version/u);

    await operator.apply([newer]);
    await assert.rejects(operator.apply([smaller]), /status\.storedVersions/u);
    assert.deepEqual(await other.spec(widget("one")), { size: "S" });
  });

  it("names the kinds and namespaces that neither the cluster nor the app provides", async () => {
    const session = openSession(other.cluster, [], {});
    const objects = [widget("one"), configMap("settings")];

    const missing = await missingPrerequisites(session, objects, other.namespace);
    const none = await missingPrerequisites(
      session,
      [...objects, widgetDefinition(), namespace("shop")],
      "default",
    );

    assert.deepEqual(missing, ["the kind Widget of example.org/v1", 'the namespace "shop"']);
    assert.deepEqual(none, []);
  });
});

describeLong("Operators and webhooks, with Pulumi and a real API server", () => {
  const ref = { name: "webhook", namespace: "shop" };
  const Configuration = clusterKind(
    "admissionregistration.k8s.io/v1",
    "ValidatingWebhookConfiguration",
    "validatingwebhookconfigurations",
  );
  const LimitRange = namespacedKind("v1", "LimitRange", "limitranges");
  // No controller creates ReplicaSets or Endpoints here, so Pulumi waits only for the Deployment's condition.
  const awaits: Readonly<Record<string, Record<string, string>>> = {
    Deployment: { "pulumi.com/waitFor": "condition=Available" },
    Service: { "pulumi.com/skipAwait": "true" },
  };
  const objects = [...widgetWebhook().map((each) => annotated(each, awaits[each.kind] ?? {})), limitRange()];
  let stack: RealStack;
  let api: KubeApi;

  beforeEach(async () => {
    stack = await RealStack.start();
    api = new KubeApi(stack.client);
  });
  afterEach(() => stack.stop());

  function program(engine: App["engine"], more: readonly KubeObject[] = []): Program {
    const app = { name: "shop", engine, items: [], objects: [...objects, ...more], wait: true };
    return { cluster: { name: "edge" }, workloads: [app] };
  }

  /** Acts as the webhook's pods during an update. Returns whether the configuration existed when they became ready. */
  async function serve(
    update: Promise<Outcome>,
    { needsConfiguration = false } = {},
  ): Promise<boolean | undefined> {
    let wasConfigured: boolean | undefined;
    let outcome: Outcome | undefined;
    while ((outcome = await Promise.race([update, pause(200).then(() => undefined)])) === undefined) {
      const isConfigured = (await api.get(Configuration, "widgets")) !== undefined;
      if (wasConfigured !== undefined || (needsConfiguration && !isConfigured)) continue;
      if ((await api.get(Deployment, ref)) === undefined) continue;
      wasConfigured = (await api.get(Configuration, "widgets")) !== undefined;
      await api.patch(Deployment, ref, { status: rolledOut(1) }, { subresource: "status" });
    }
    assert.ok(outcome.isOk, outcome.output);
    return wasConfigured;
  }

  for (const engine of ["objects", "set"] as const) {
    it(`deploys a server that needs its webhook configuration with the "${engine}" engine`, async () => {
      const update = stack.run(["up", "--yes"], program(engine, caInjection()));

      assert.equal(await serve(update, { needsConfiguration: true }), true);
    });
  }

  it("adds a field to a CRD and uses it in one update, also in a Workload that depends on it", async () => {
    const release = (spec: object): Program => {
      const app = { engine: "set", items: [] } as const;
      const dependent = { ...widget("one", spec), metadata: { name: "one" } };
      const workloads = [
        { ...app, name: "shop", objects: [definitionWith(Object.keys(spec)), widget("one", spec)] },
        { ...app, name: "team", objects: [dependent], dependsOn: ["shop"] },
      ];
      return { cluster: { name: "edge" }, workloads };
    };
    const first = await stack.run(["up", "--yes"], release({ size: "S" }));
    assert.ok(first.isOk, first.output);
    const spec = { size: "S", colour: "red" };

    const { isOk, output } = await stack.run(["up", "--yes"], release(spec));

    assert.ok(isOk, output);
    assert.match(output, /Widget team\/one \(not validated by a dry run: its CRD changes first\)/u);
    assert.match(output, /unless the new CRD accepts .*colour: field not declared/u);
    const { items } = await stack.client.request<{ items: KubeObject[] }>({
      path: "/apis/example.org/v1/widgets",
      query: { fieldSelector: "metadata.name=one" },
    });
    assert.deepEqual(
      items.map((each) => each["spec"]),
      [spec, spec],
    );
  });

  it("creates a configuration after its server is ready, and replaces a dependency without its dependents", async () => {
    assert.equal(await serve(stack.run(["up", "--yes"], program("objects"))), false);
    const uids = async (): Promise<readonly string[]> =>
      [await api.read(Deployment, ref), await api.read(Configuration, "widgets")].map(
        ({ metadata }) => metadata.uid ?? "",
      );
    const before = await uids();

    const urn =
      "urn:pulumi:test::edited::keelson:index:Workload$kubernetes:core/v1:LimitRange::edge/shop/LimitRange/shop/defaults";
    const update = stack.run(["up", "--yes", "--replace", urn], program("objects"));
    // Pulumi deletes in the foreground, and no garbage collector runs here.
    const limits = { name: "defaults", namespace: "shop" };
    await api.waitFor(LimitRange, limits, {
      what: "Pulumi to delete the LimitRange",
      deadlineMs: 120_000,
      until: (live) => live?.metadata.deletionTimestamp,
    });
    await api.patch(LimitRange, limits, { metadata: { finalizers: null } });
    const { isOk, output } = await update;

    assert.ok(isOk, output);
    assert.match(output, /\b1 replaced/u);
    assert.deepEqual(await uids(), before);
  });
});

/** The CRD of Widgets whose `spec` has only these fields. */
function definitionWith(fields: readonly string[], names = ["v1"], stored = "v1"): KubeObject {
  const properties = Object.fromEntries(fields.map((field) => [field, { type: "string" }]));
  const schema = {
    openAPIV3Schema: { type: "object", properties: { spec: { type: "object", properties } } },
  };
  const versions = names.map((name) => ({ name, served: true, storage: name === stored, schema }));
  return { ...widgetDefinition(), spec: { ...(widgetDefinition()["spec"] as object), versions } };
}
