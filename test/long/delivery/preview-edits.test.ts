import assert from "node:assert/strict";
import { mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import fc from "fast-check";
import { parse } from "yaml";
import { compareReleases } from "../../../delivery/preview/compare-releases.ts";
import { formatPreviews } from "../../../delivery/preview/format-previews.ts";
import { valueAt } from "../../../internal/kube/model/fields.ts";
import { keyOf } from "../../../internal/kube/model/object-id.ts";
import type { KubeObject } from "../../../internal/kube/model/object.ts";
import { resolve } from "../../../internal/toolchain/resolve.ts";
import { deliveredApps } from "../../support/delivery/delivered-apps.ts";
import { collections, edit, initialSettings, objectsOf } from "../../support/delivery/edited-app.ts";
import { runCommand, succeed } from "../../support/harness/command.ts";
import { describeLong } from "../../support/harness/long.ts";
import { stubBinaries } from "../../support/harness/stub-binaries.ts";

/** What the API server or keelson writes by itself. A dry run only makes up addresses and node ports. */
const bookkeeping =
  /^(status|metadata\.(uid|generation|creationTimestamp|resourceVersion)|spec\.(clusterIPs?|ports\.nodePort))\b|applyset\.kubernetes\.io\/part-of$|keelson\.dev\/digest$/u;

describeLong("The previews of 200 seeded edits, on a real API server", function () {
  this.timeout(900_000);
  const { server, newApp } = deliveredApps();

  it("show every field of `kubectl diff --server-side`, and the deletions and restarts of the update", async () => {
    const app = await newApp();
    let settings = initialSettings;
    await app.apply(objectsOf(settings, app.namespace));
    const seen = { fields: 0, deletions: 0, restarts: 0 };

    for (const [index, change] of fc.sample(edit, 200).entries()) {
      const deployed = objectsOf(settings, app.namespace);
      settings = { ...settings, ...change };
      const objects = objectsOf(settings, app.namespace);
      const before = await liveObjects(app.namespace);
      const shown = formatPreviews(await app.preview(objects), { secrets: [] });
      const merged = await kubectlDiff(objects, app.namespace);

      await app.apply(objects);

      const about = `edit ${index}: ${JSON.stringify(change)}\n${shown}`;
      for (const object of merged) seen.fields += assertShown(shown, before, object, about);
      const after = await liveObjects(app.namespace);
      const deleted = [...before.keys()].filter((key) => !after.has(key)).sort();
      const restarted = [...after.keys()]
        .filter((key) => isRestarted(before.get(key), after.get(key)))
        .sort();
      const offline = formatPreviews(compareReleases([deployed], objects, app.inventory));
      for (const text of [shown, offline]) {
        assert.deepEqual(named(text, /^Deletes (.*)$/gmu), deleted, about);
        assert.deepEqual(named(text, /^Restarts the pods of (.*?):/gmu), restarted, about);
        assert.doesNotMatch(text, /hunter|aHVudGVy/u);
      }
      seen.deletions += deleted.length;
      seen.restarts += restarted.length;
    }

    assert.ok(seen.fields > 1000 && seen.deletions > 20 && seen.restarts > 20, JSON.stringify(seen));
  });

  async function liveObjects(namespace: string): Promise<ReadonlyMap<string, KubeObject>> {
    const lists = await Promise.all(
      collections.map(async ([apiVersion, kind, plural]) => {
        const path = `/${apiVersion === "v1" ? "api" : "apis"}/${apiVersion}/namespaces/${namespace}/${plural}`;
        const { items } = await server().client.request<{ items: KubeObject[] }>({ path });
        return items.map((item) => ({ ...item, apiVersion, kind }));
      }),
    );
    return new Map(lists.flat().map((object) => [keyOf(object), object]));
  }

  /** The objects as kubectl would leave them, without their managed fields. */
  async function kubectlDiff(objects: readonly KubeObject[], namespace: string): Promise<KubeObject[]> {
    const folder = await mkdtemp(join(tmpdir(), "keelson-kubectl-diff-"));
    const stub = await stubBinaries({ keep: `cp -r "$2" "${folder}/merged"` });
    try {
      const file = join(folder, "app.json");
      await writeFile(file, JSON.stringify({ apiVersion: "v1", kind: "List", items: objects }));
      const kubectl = join((await resolve("kubectl")).directory, "kubectl");
      const flags = [
        `--field-manager=keelson/${namespace}/inventory`,
        "--concurrency=8",
        `--filename=${file}`,
      ];
      const env = {
        KUBECONFIG: server().kubeconfigPath,
        KUBECACHEDIR: `${server().kubeconfigPath}.cache`,
        KUBECTL_EXTERNAL_DIFF: join(stub.path, "keep"),
      };
      succeed(await runCommand(kubectl, ["diff", "--server-side", ...flags], { env }));
      const names = await readdir(join(folder, "merged"));
      assert.equal(names.length, objects.length);
      return await Promise.all(
        names.map(async (name) => parse(await readFile(join(folder, "merged", name), "utf8")) as KubeObject),
      );
    } finally {
      await stub.remove();
      await rm(folder, { recursive: true });
    }
  }
});

/** Asserts that the preview of an object has each field that differs from the live one. Returns their number. */
function assertShown(
  shown: string,
  live: ReadonlyMap<string, KubeObject>,
  merged: KubeObject,
  about: string,
): number {
  const key = keyOf(merged);
  const section = shown.split(/\n(?! )/u).find((each) => each.slice(2).split(/ \(|\n/u)[0] === key) ?? "";
  const [, replaced = key] = /^.* \(replaces (.*)\)/u.exec(section) ?? [];
  const [before, after] = [fieldsOf(live.get(replaced)), fieldsOf(merged)];
  const isSecretValue = ({ path }: Field): boolean => merged.kind === "Secret" && path.startsWith("data.");
  const differing = [
    ...without(before, after).filter(
      (field) => !isSecretValue(field) || !after.some(({ path }) => path === field.path),
    ),
    // kubectl masks a Secret's values, and says "after" if one has changed.
    ...without(after, before).filter(
      (field) =>
        !isSecretValue(field) ||
        field.value.includes("after") ||
        !before.some(({ path }) => path === field.path),
    ),
  ];
  const changedLines = section.split("\n").filter((line) => /^ {4}[-+~] /u.test(line));
  for (const field of differing) {
    const { name, value } = field;
    const isShown = changedLines.some((line) => line.includes(isSecretValue(field) ? name : value));
    assert.ok(isShown && section.includes(name), `${key} lacks ${field.path}: ${value}, in ${about}`);
  }
  const isReordered = differing.length === 0 && merged.kind !== "Secret" && !isDeepStrictEqual(before, after);
  assert.ok(!isReordered || changedLines.length > 0, `${key} lacks its new order, in ${about}`);
  return differing.length;
}

interface Field {
  /** Without the positions in lists. */
  readonly path: string;
  readonly name: string;
  /** One line of the value. */
  readonly value: string;
}

function fieldsOf(value: unknown, path = "", name = ""): readonly Field[] {
  if (value === undefined || bookkeeping.test(path) || path === "metadata.managedFields") return [];
  if (Array.isArray(value)) return value.flatMap((item) => fieldsOf(item, path, name));
  if (typeof value === "string") return value.split("\n").map((line) => ({ path, name, value: line }));
  if (typeof value !== "object" || value === null) return [{ path, name, value: JSON.stringify(value) }];
  return Object.keys(value)
    .sort()
    .flatMap((key) => fieldsOf(Reflect.get(value, key), path === "" ? key : `${path}.${key}`, key));
}

/** Each of `others` removes only one field. */
function without(fields: readonly Field[], others: readonly Field[]): readonly Field[] {
  const left = [...fields];
  for (const other of others) {
    const index = left.findIndex(({ path, value }) => path === other.path && value === other.value);
    if (index !== -1) left.splice(index, 1);
  }
  return left;
}

/** A controller replaces its pods when the stored template changes. This server runs none. */
function isRestarted(before: KubeObject | undefined, after: KubeObject | undefined): boolean {
  const [old, current] = [before, after].map((each) => valueAt(each, "spec.template"));
  return old !== undefined && !isDeepStrictEqual(old, current);
}

function named(text: string, pattern: RegExp): readonly string[] {
  return [...text.matchAll(pattern)].map(([, key = ""]) => key).sort();
}
