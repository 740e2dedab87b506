import assert from "node:assert/strict";
import type { Chart } from "cdk8s";
import type { Profile } from "../../clusters/profile.ts";
import { capacityOf, type Late, RawObject } from "../../constructs/index.ts";
import { render } from "../../constructs/testing/index.ts";
import { at, listAt, type Part, partAt, textAt } from "../../internal/kube/model/manifest-fields.ts";
import { podTemplateIn } from "../../internal/kube/model/pod-template.ts";
import { schedulingPodOf } from "../../internal/kube/model/scheduling-pod.ts";
import { type AddOnPlan, namespaceOf } from "../../platform/add-on.ts";
import { placeControllers } from "../../platform/controllers.ts";
import { planAddOns, type PlatformSpec } from "../../platform/plan.ts";
import { addOns } from "../../platform/registry.ts";
import { documentedReach, type Reach, renderedReach } from "../support/workers/reach.ts";
import { smallCluster } from "./cluster.ts";

const role = "node-role.kubernetes.io/control-plane";
const tolerations = [role, "CriticalAddonsOnly"].map((key) => ({ key, operator: "Exists" }) as const);
const controllerTaints = tolerations.map(({ key }) => ({ key, effect: "NoSchedule" }) as const);
const cluster = { ...smallCluster, hasFewWorkers: false, controllerTaints };
/** Every add-on, except the one whose charts must be downloaded. */
const all: PlatformSpec = {
  ...Object.fromEntries(Object.keys(addOns).map((key) => [key, true])),
  postgres: false,
};
const plans = planAddOns(all, cluster);
const offers = Object.assign({ kubernetes: "1.35" }, ...plans.map(({ profile }) => profile)) as Profile;

function rendered(plan: AddOnPlan, profile: Partial<Profile> = {}): ReturnType<typeof render> {
  const { podSecurity } = plan;
  return render(plan.render, {
    namespace: namespaceOf(plan),
    profile: { ...offers, podSecurity, ...profile },
  });
}

function podsIn(objects: readonly object[]): readonly Part[] {
  return objects.map(podTemplateIn).flatMap((template) => (template ? [template.spec] : []));
}

const isOnControlPlane = (pod: Part): boolean => role in partAt(pod, "nodeSelector");

/** The rules that a kind of binding gives a pod's ServiceAccount. */
function rulesOf(objects: readonly object[], pod: Part, kind: string): readonly Part[] {
  return objects
    .filter((each) => at(each, "kind") === kind)
    .filter((each) => listAt(each, "subjects").some(({ name }) => name === pod["serviceAccountName"]))
    .map((binding) => partAt(binding, "roleRef"))
    .flatMap((ref) =>
      objects.filter(
        (each) => at(each, "kind") === ref["kind"] && at(each, "metadata", "name") === ref["name"],
      ),
    )
    .flatMap((each) => listAt(each, "rules"));
}

function grants(rules: readonly Part[], verbs: RegExp, resources: RegExp): boolean {
  return (rules as readonly { verbs: string[]; resources?: string[] }[]).some(
    (rule) =>
      rule.verbs.some((verb) => verbs.test(verb)) && rule.resources?.some((each) => resources.test(each)),
  );
}

describe("The controllers of add-ons", () => {
  for (const plan of plans.filter(({ name }) => name !== "gateway")) {
    it(`keep the tokens of ${plan.name} that read all Secrets or start pods off the workers`, () => {
      const app = rendered(plan);
      const pods = podsIn(app.objects);
      const moved = pods.filter(isOnControlPlane);

      app.expectFindings();
      for (const pod of pods.filter((each) => !moved.includes(each))) {
        const everywhere = rulesOf(app.objects, pod, "ClusterRoleBinding");
        const anywhere = [...everywhere, ...rulesOf(app.objects, pod, "RoleBinding")];
        assert.ok(!grants(everywhere, /get|list|watch|\*/, /^(secrets|\*)$/), "it reads all Secrets");
        assert.ok(!grants(anywhere, /create|update|patch|\*/, /^pods|sets$|deployments|jobs|webhook|\*/));
      }
      for (const pod of moved)
        assert.deepEqual([pod["tolerations"], plan.tolerations], [tolerations, tolerations]);
      const requests = moved.map((pod) => schedulingPodOf(pod, "", {}).requests["memory"] ?? 0);
      assert.equal(plan.controllerMemoryMiB, requests.reduce((sum, each) => sum + each, 0) / 1000 / 2 ** 20);
    });
  }

  it("leave on the workers only the tokens that SECURITY.md names", async () => {
    const settings = () => ({ data: {}, digest: "1" as unknown as Late<string> });
    // The other vendors have charts, which must be downloaded.
    const cloud = { cloud: "gcp", clusterName: "edge", region: "r", options: {}, settings };
    const others = [
      ...planAddOns({ gateway: { implementation: "contour" } }, cluster),
      ...planAddOns({ loadBalancer: "cloud", storage: "cloud" }, { ...cluster, cloud }),
    ];
    const documented = { ...(await documentedReach()), ...(await documentedReach("other add-ons")) };
    const found: Record<string, Reach> = {};

    for (const plan of [...plans, ...others]) {
      const { objects } = rendered(plan);
      // Also without a mounted token, because a kubelet can request one for each of its pods.
      for (const pod of podsIn(objects).filter((each) => !isOnControlPlane(each))) {
        const [namespace, name] = [namespaceOf(plan), textAt(pod, "serviceAccountName") || "default"];
        const reach = renderedReach(objects, namespace, name);
        if (reach.writes.length + reach.secrets.length > 0) found[`${namespace}/${name}`] = reach;
      }
    }

    const names = ["keelson-load-balancer/speaker", "keelson-gateway/traefik", "keelson-gateway/contour"];
    assert.deepEqual(found, Object.fromEntries(names.map((name) => [name, documented[name]])));
  });

  it("do not include the gateway, or pods that only read", () => {
    const moved = plans.filter((plan) => podsIn(rendered(plan).objects).some(isOnControlPlane));

    assert.deepEqual(
      moved.map(({ name }) => name),
      ["load-balancer", "certificates", "storage", "rollouts", "spark"],
    );
  });

  it("stay where they are, and need no room, unless the cluster asks for it", () => {
    const [plan] = planAddOns({ storage: true }, smallCluster);

    assert.equal(plan?.controllerMemoryMiB, 0);
    assert.deepEqual(podsIn(rendered(plan).objects).filter(isOnControlPlane), []);
  });

  it("run where a patch puts them, and keep the tolerations that a patch adds", () => {
    const patched = (spec: object): Part | undefined => {
      const [plan] = planAddOns(
        { storage: { patch: { Deployment: { spec: { template: { spec } } } } } },
        cluster,
      );
      return podsIn(rendered(plan!).objects)[0];
    };
    const own = { key: "own", operator: "Exists" };

    assert.deepEqual(patched({ nodeSelector: { role: "system" } })?.["nodeSelector"], { role: "system" });
    assert.deepEqual(patched({ tolerations: [own] })?.["tolerations"], [own, ...tolerations]);
  });

  it("use the capacity of no pool, unless one describes the control plane", () => {
    const spark = plans.find(({ name }) => name === "spark")!;
    const general = { count: 2, cpu: 1, memory: "1Gi" } as const;
    const controlPlane = { ...general, memory: "4Gi", labels: { [role]: "" } } as const;
    let scope!: Chart;

    const app = rendered(
      {
        ...spark,
        render: (chart) => {
          spark.render((scope = chart));
        },
      },
      { nodes: { general } },
    );

    app.expectFindings();
    assert.deepEqual(capacityOf(scope).workloads, []);
    const { workloads } = capacityOf(scope, { nodes: { general, controlPlane } });
    assert.equal(workloads.length, 2);
    for (const { places } of workloads) assert.match(Object.keys(places).join(), /^controlPlane-/);
  });

  for (const [title, rules, isMoved] of [
    ["writes a kind that keelson does not know", [{ resources: ["widgets"], verbs: ["patch"] }], true],
    ["reads Secrets", [{ resources: ["secrets"], verbs: ["list"] }], true],
    ["reads everything", [{ resources: ["*"], verbs: ["get"] }], true],
    ["has a role that the chart does not define", undefined, true],
    ["reads pods", [{ resources: ["pods"], verbs: ["get", "list", "watch"] }], false],
    ["records events", [{ resources: ["events"], verbs: ["create"] }], false],
  ] as const) {
    it(`${isMoved ? "include" : "leave out"} a chart's pod that ${title}`, () => {
      const apiGroup = "rbac.authorization.k8s.io";
      const common = { apiVersion: `${apiGroup}/v1`, metadata: { name: "operator" } };
      const objects = [
        ...(rules
          ? [{ ...common, kind: "Role", rules: rules.map((rule) => ({ apiGroups: [""], ...rule })) }]
          : []),
        {
          ...common,
          kind: "RoleBinding",
          roleRef: { apiGroup, kind: "Role", name: "operator" },
          subjects: [{ kind: "ServiceAccount", name: "default" }],
        },
        {
          ...common,
          apiVersion: "v1",
          kind: "Pod",
          spec: {
            nodeSelector: { "kubernetes.io/os": "linux" },
            containers: [{ name: "app", image: "app:1" }],
          },
        },
      ];

      const app = render((chart) => {
        for (const object of objects) new RawObject(chart, textAt(object, "kind"), object);
        placeControllers(chart, tolerations);
      });

      assert.deepEqual(podsIn(app.objects).map(isOnControlPlane), [isMoved]);
    });
  }
});
