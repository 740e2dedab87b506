import assert from "node:assert/strict";
import { KubeApi } from "../../../internal/kube/api.ts";
import { kubeClient } from "../../../internal/kube/client.ts";
import { ConfigMap, Node, Pod, Secret, Service } from "../../../internal/kube/model/kinds.ts";
import { type Answer, type RecordedRequest, startApiServer } from "../../support/kube/api-server.ts";

describe("KubeApi", () => {
  let stop: () => Promise<void>;

  afterEach(() => stop());

  /** An API whose server gives these answers in order, and then repeats the last. */
  async function answering(...answers: Answer[]): Promise<{ api: KubeApi; seen: RecordedRequest[] }> {
    const server = await startApiServer(() => (answers.length > 1 ? answers.shift()! : answers[0]!));
    const client = await kubeClient({ kubeconfig: server.kubeconfig });
    stop = () => {
      client.close();
      return server.stop();
    };
    return { api: new KubeApi(client), seen: server.seen };
  }

  const page = (names: string[], next = ""): Answer => ({
    body: {
      kind: "PodList",
      metadata: { continue: next },
      items: names.map((name) => ({ metadata: { name } })),
    },
  });
  const status = (code: number): Answer => ({ status: code, body: { kind: "Status", code } });

  it("lists every page with the same selectors, and gives the items their kind", async () => {
    const { api, seen } = await answering(page(["a"], "t1"), page([], "t2"), page(["b"]));

    const pods = await api.list(Pod, {
      namespace: "shop",
      labels: { app: "web" },
      fields: { "spec.nodeName": "w1" },
    });

    assert.deepEqual(
      pods,
      ["a", "b"].map((name) => ({ apiVersion: "v1", kind: "Pod", metadata: { name } })),
    );
    const query = { labelSelector: "app=web", fieldSelector: "spec.nodeName=w1", limit: "500" };
    assert.deepEqual(
      seen.map((each) => each.query),
      [query, { ...query, continue: "t1" }, { ...query, continue: "t2" }],
    );
    assert.equal(seen[0]?.path, "/api/v1/namespaces/shop/pods");
  });

  it("starts a list again when its continue token has expired, without keeping the first pages", async () => {
    const { api } = await answering(page(["gone"], "t1"), status(410), page(["a"]));

    assert.deepEqual(
      (await api.list(Pod)).map(({ metadata }) => metadata.name),
      ["a"],
    );
  });

  it("gives up on a list whose continue tokens keep expiring", async () => {
    const { api, seen } = await answering(status(410));

    await assert.rejects(api.list(Pod), { status: 410 });
    assert.equal(seen.length, 4);
  });

  for (const [title, body] of [
    ["a login page", "<html>Sign in</html>"],
    ["an object without items", { kind: "PodList" }],
    ["another kind of object", { kind: "Status", items: [] }],
  ] as const) {
    it(`does not take ${title} for an empty list`, async () => {
      const { api } = await answering({ body });

      await assert.rejects(api.list(Pod), /did not come from a Kubernetes API server/);
    });
  }

  it("asks for no Secret's data with metadataOnly", async () => {
    const { api, seen } = await answering({ body: { kind: "PartialObjectMetadataList", items: null } });
    const secret = { namespace: "shop", name: "db" };

    assert.deepEqual(await api.list(Secret, { metadataOnly: true }), []);
    await api.get(Secret, secret, { metadataOnly: true });
    await api.patch(Secret, secret, {}, { metadataOnly: true });

    for (const { headers } of seen)
      assert.match(headers.accept ?? "", /^application\/json;as=PartialObjectMetadata/);
  });

  it("tells a missing object from a forbidden one", async () => {
    const { api } = await answering(status(404), status(404), status(403), {}, status(403));

    assert.equal(await api.get(Node, "w1"), undefined);
    assert.equal(await api.delete(Node, "w1"), false);
    await assert.rejects(api.delete(Node, "w1"), { status: 403 });
  });

  it("applies an object with its kind, and encodes its name", async () => {
    const { api, seen } = await answering({ body: {} });
    const metadata = { namespace: "shop", name: "a/../b" };

    await api.apply(ConfigMap, { metadata }, { fieldManager: "keelson", force: true, dryRun: true });

    const [{ method, path, query, headers, body }] = seen as [RecordedRequest];
    assert.deepEqual(
      [method, path, headers["content-type"]],
      ["PATCH", "/api/v1/namespaces/shop/configmaps/a%2F..%2Fb", "application/apply-patch+yaml"],
    );
    assert.deepEqual(query, { fieldManager: "keelson", force: "true", dryRun: "All" });
    assert.deepEqual(body, { apiVersion: "v1", kind: "ConfigMap", metadata });
  });

  it("waits until an object exists and meets the condition", async () => {
    const service = (ip?: string): Answer => ({ body: { spec: { clusterIP: ip } } });
    const { api } = await answering(status(404), service(), service("10.0.0.1"));

    const wait = {
      what: "an address",
      deadlineMs: 30_000,
      until: (found?: Service) => found?.spec?.clusterIP,
    };

    assert.equal(await api.waitFor(Service, { namespace: "shop", name: "web" }, wait), "10.0.0.1");
  });

  describe("after an etcd error of a write that took effect", () => {
    const timedOut = { status: 500, body: { kind: "Status", message: "etcdserver: request timed out" } };
    const conflict = (reason: string): Answer => ({ status: 409, body: { kind: "Status", reason } });
    const pod = { apiVersion: "v1", kind: "Pod", metadata: { namespace: "shop", name: "a", uid: "u1" } };

    it("accepts that the caller's own object exists", async () => {
      const { api, seen } = await answering(timedOut, conflict("AlreadyExists"));

      await api.createOwn(Pod, pod);

      assert.equal(seen.length, 2);
    });

    it("accepts a quota's refusal only if the caller's own object exists", async () => {
      // The client asks whether the server is ready, and then tries once more.
      const refused = [status(403), { body: "ok" }, status(403)];
      const { api } = await answering(timedOut, ...refused, { body: pod }, ...refused, status(404));

      await api.createOwn(Pod, pod);

      await assert.rejects(api.createOwn(Pod, pod), { status: 403 });
    });

    it("does not delete the object that has replaced the deleted one", async () => {
      const { api, seen } = await answering(timedOut, conflict("Conflict"));

      await api.deleteByUid(Pod, pod, { gracePeriodSeconds: 0 });

      const options = { gracePeriodSeconds: 0, preconditions: { uid: "u1" } };
      assert.deepEqual(
        seen.map(({ body }) => body),
        [options, options],
      );
    });
  });

  it("repeats a read after a load balancer's 502, but not a creation", async () => {
    const badGateway = { status: 502, body: "Bad Gateway" };
    const { api } = await answering(badGateway, page(["a"]), badGateway, page([]));

    assert.equal((await api.list(Pod)).length, 1);
    await assert.rejects(api.create(Pod, { metadata: { namespace: "shop", name: "a" } }), { status: 502 });
  });
});
