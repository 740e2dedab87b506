import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { integer } from "../../../internal/kube/model/fields.ts";
import type { ShopRelease } from "../../e2e/programs/releases/shop.ts";
import { engines, ReleaseStack } from "../../support/apps/release-stack.ts";
import { SingleNodeLab } from "../../support/apps/single-node-lab.ts";
import { succeed } from "../../support/harness/command.ts";
import { describeLong } from "../../support/harness/long.ts";
import { eventually } from "../../support/platform/gateway-requests.ts";
import { resolvePatroniImage } from "../../tools/patroni-image.ts";

describeLong(
  "Ten releases of an app with PostgreSQL and a 20-second migration, under load, on both engines",
  () => {
    const lab = new SingleNodeLab("releases");
    const stack = new ReleaseStack<ShopRelease>("shop", () => lab.kubeconfigPath);
    let current: ShopRelease = {
      version: 1,
      secret: "first-signing-key",
      port: 8080,
      scale: { replicas: 2 },
    };
    /** The releases whose migration should have succeeded, in order. */
    const migrated: string[] = [];

    before(async function () {
      this.timeout(1_800_000);
      await lab.start([await resolvePatroniImage()]);
    });

    const kubectl = async (namespace: string, ...args: readonly string[]): Promise<string> =>
      succeed(await lab.kubectl(`--namespace=${namespace}`, ...args)).stdout.trim();
    const sql = (namespace: string, command: string): Promise<string> =>
      kubectl(namespace, "exec", "db-0", "--", "psql", "--host=/tmp", "-At", "--command", command);
    const requests = async (namespace: string): Promise<readonly string[]> =>
      (await kubectl(namespace, "logs", "deployment/client")).split("\n");
    const idOf = ({ version, secret }: ShopRelease): string =>
      `${version}-${createHash("sha256").update(secret).digest("hex").slice(0, 4)}`;

    async function release(change: Partial<ShopRelease>, ...flags: readonly string[]): Promise<void> {
      current = { ...current, ...change };
      succeed(await stack.up(current, ...flags));
      if (!migrated.includes(idOf(current))) migrated.push(idOf(current));
      await assertServed(idOf(current));
    }

    /** Checks the database's own record of the migrations, and the client's record of all requests so far. */
    async function assertServed(id: string): Promise<void> {
      for (const namespace of engines) {
        assert.deepEqual(
          (await sql(namespace, "SELECT release FROM migrations ORDER BY at")).split("\n"),
          migrated,
          namespace,
        );
        await eventually(async () => {
          assert.deepEqual(new Set((await requests(namespace)).slice(-15)), new Set([`ok ${id}`]));
        });
        assert.deepEqual(
          (await requests(namespace)).filter((line) => !line.startsWith("ok ")),
          [],
          namespace,
        );
      }
    }

    async function assertReplicas(count: number): Promise<void> {
      for (const namespace of engines) {
        const [web] = await lab.list(
          "deployments",
          `--namespace=${namespace}`,
          "--field-selector=metadata.name=web",
        );
        assert.equal(integer(web, "spec.replicas"), count, namespace);
      }
    }

    it("1: starts the database, then migrates, then serves", () => release({}));

    it("2: serves a new version only after its migration", () => release({ version: 2 }));

    it("3: keeps the old version if the migration fails", async () => {
      for (const namespace of engines) await sql(namespace, "CREATE TABLE outage ()");

      const { exitCode, output } = await stack.up({ ...current, version: 3 }, "--continue-on-error");

      assert.notEqual(exitCode, 0);
      assert.match(output, /Job set\/web-migrate-\w+ has failed.*kubectl logs job\/web-migrate/su);
      await assertServed(idOf(current));
    });

    it("4: retries the failed migration with the same program", async () => {
      for (const namespace of engines) await sql(namespace, "DROP TABLE outage");

      await release({ version: 3 });
    });

    it("5: rotates a secret while the finished Job exists", () => release({ secret: "second-signing-key" }));

    it("6: lets a Job expire", async () => {
      await release({ version: 4, keepSeconds: 1 });

      await eventually(async () => {
        assert.deepEqual(await lab.list("jobs", "--all-namespaces"), []);
      });
    });

    it("7: does not run the expired Job again, even after a refresh", async () => {
      await release({ scale: { replicas: 3 } }, "--refresh");

      assert.deepEqual(await lab.list("jobs", "--all-namespaces"), []);
    });

    it("8: turns autoscaling on without losing a pod", async () => {
      // The autoscaler would not restore the third pod.
      await release({ scale: { autoscale: { min: 2, max: 3 } } });

      await assertReplicas(3);
    });

    it("9: turns autoscaling off, with more replicas than it allowed", async () => {
      await release({ scale: { replicas: 4 } });

      await assertReplicas(4);
      assert.deepEqual(await lab.list("horizontalpodautoscalers", "--all-namespaces"), []);
    });

    it("10: moves to another port, which the old pods' NetworkPolicy does not allow", async () => {
      await release({ version: 5, port: 9090, scale: { replicas: 2 }, keepSeconds: 86_400 });

      const policies = await lab.list("networkpolicies", "--all-namespaces");
      assert.deepEqual(
        policies.filter(({ metadata }) => metadata.name.includes("previous")),
        [],
      );
      succeed(await stack.run(current, "preview", "--expect-no-changes"));
      for (const namespace of engines)
        console.log(`${namespace}: ${(await requests(namespace)).length} requests`);
    });
  },
);
