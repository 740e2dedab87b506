import assert from "node:assert/strict";
import { mkdtemp, readdir, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Chart } from "cdk8s";
import {
  Secret,
  SecretRef,
  StatefulService,
  type StatefulServiceProps,
  useDefaults,
  Volume,
  type VolumeProps,
  Worker,
} from "../../constructs/index.ts";
import { podSecurityViolations } from "../../constructs/checks/rules/pod-security.ts";
import { render, type Rendering } from "../../constructs/testing/index.ts";
import { digest } from "../../constructs/values/digest.ts";
import { at, listAt, type Part } from "../../constructs/values/manifest-fields.ts";
import { requireBackupScript, restoreScript } from "../../constructs/workloads/volume-backup/scripts.ts";
import { runCommand, succeed } from "../support/harness/command.ts";

const image = "ghcr.io/acme/shop:1.4.2";
const secret = new SecretRef("backups");
const bucket = { to: "s3://backups/shop", credentials: secret, password: secret.value("password") } as const;
const backup = { ...bucket, user: 1000 };
const single = { replicas: 1, allow: [{ code: "single-replica", reason: "a test" }] } as const;

function withVolume(props: object, mount: object = {}): Rendering {
  return render((chart) => {
    const volume = new Volume(chart, "uploads", { size: "1Gi", ...props });
    const volumes = { files: { path: "/files", volume, ...mount } } as const;
    new Worker(chart, "app", {
      image,
      ...single,
      volumes,
      sidecars: { sync: { image } },
      access: { to: [] },
    });
  });
}

function database(chart: Chart, props: Partial<StatefulServiceProps>): void {
  const volumes = {
    data: { path: "/data", size: "1Gi", subPath: "db" },
    wal: { path: "/wal", size: "1Gi" },
  } as const;
  const access = { from: ["namespace"] } as const;
  new StatefulService(chart, "db", {
    image,
    port: 5432,
    health: { ready: "tcp" },
    access,
    user: "999:999",
    volumes,
    ...props,
  });
}

const podOf = (object: unknown): Part =>
  (at(object, "spec", "template", "spec") ??
    at(object, "spec", "jobTemplate", "spec", "template", "spec")) as Part;
const envOf = (container: unknown): Part =>
  Object.fromEntries(
    listAt(container, "env").map((each) => [String(each["name"]), each["value"] ?? each["valueFrom"]]),
  );

describe("the backup of a Volume", () => {
  it("runs next to the app's pods, without findings, at the restricted level and without an fsGroup", () => {
    const app = withVolume({ backup, restore: "whenEmpty" });

    const [job, worker] = [podOf(app.get("CronJob", "uploads-backup")), podOf(app.get("Deployment"))];

    assert.deepEqual(app.findings, []);
    assert.deepEqual([job, worker].flatMap(podSecurityViolations), []);
    assert.ok(at(job, "affinity", "podAffinity"));
    assert.deepEqual(at(job, "affinity", "podAffinity"), at(worker, "affinity", "podAffinity"));
    assert.equal(at(job, "securityContext", "fsGroup"), undefined);
    assert.deepEqual(at(job, "securityContext", "supplementalGroups"), [10_001]);
  });

  it("needs the baseline level as root, also for a restore", () => {
    const app = withVolume({ backup: { ...bucket, user: "root" }, restore: {} });

    for (const kind of ["CronJob", "Deployment"]) {
      const levels = podSecurityViolations(podOf(app.get(kind))).map(({ admittedBy }) => admittedBy);
      assert.deepEqual([...new Set(levels)], ["baseline"]);
    }
  });

  it("takes its user from useDefaults, and shortens a long name", () => {
    const app = render((chart) => {
      useDefaults(chart, { user: 1234 });
      new Volume(chart, "v".repeat(63), { size: "1Gi", backup: bucket });
    });

    assert.deepEqual(app.findings, []);
    assert.equal(
      at(listAt(podOf(app.get("CronJob")), "containers")[0], "securityContext", "runAsUser"),
      1234,
    );
  });

  for (const [title, props, fieldPath] of [
    ["no user", { backup: bucket }, "backup.user"],
    ["a password as text", { backup: { ...backup, password: "hunter2" } }, "backup.password"],
    ["a bucket without its scheme", { backup: { ...backup, to: "backups" } }, "backup.to"],
    ["keeping nothing", { backup: { ...backup, keep: 0 } }, "backup.keep"],
    ["a dump without a command", { backup: { ...backup, dump: { image } } }, "backup.dump"],
    ["an absolute exclusion", { backup: { ...backup, exclude: ["/data/cache"] } }, "backup.exclude.0"],
    ["a volume for one pod", { backup, accessMode: "ReadWriteOncePod" }, "backup"],
    ["a restore without a bucket", { restore: { user: 1000 } }, "restore"],
    ["a consent that never ends", { backup, restore: { overwrite: true } }, "restore.overwrite"],
    ["a time without a zone", { backup, restore: { at: "2026-12-01T10:00:00" } }, "restore.at"],
    ["null", { backup: null }, "backup"],
  ] as const) {
    it(`rejects ${title}`, () => {
      const { findings } = render(
        (chart) => new Volume(chart, "uploads", { size: "1Gi", ...props } as VolumeProps),
      );

      assert.deepEqual(
        findings.map((each) => each.fieldPath),
        [fieldPath],
      );
      assert.doesNotMatch(JSON.stringify(findings), /hunter2/);
    });
  }

  it("names the keys that its Secret lacks", () => {
    const { findings } = render((chart) => {
      const own = new Secret(chart, "own", { data: { AWS_ACCESS_KEY_ID: "id" } });
      new Volume(chart, "uploads", {
        size: "1Gi",
        backup: { ...backup, credentials: own, password: own.value("word") },
      });
    });

    assert.deepEqual(
      findings.map((each) => each.fieldPath),
      ["backup.credentials", "backup.password"],
    );
  });
});

describe("the restore of a Volume", () => {
  for (const property of ["credentials", "password"] as const) {
    it(`replaces the pods when its ${property} Secret changes, which a backup alone does not`, () => {
      const templates = (more: object): number => {
        const rendered = ["1", "2"].map((revision) => {
          const changed = new SecretRef("changed", { revision });
          const given = { credentials: changed, password: changed.value("password") }[property];
          const app = withVolume({ backup: { ...backup, [property]: given }, ...more });
          return JSON.stringify(at(app.get("Deployment"), "spec", "template"));
        });
        return new Set(rendered).size;
      };

      assert.deepEqual([templates({ restore: "whenEmpty" }), templates({})], [2, 1]);
    });
  }

  it("comes before the sidecars, and can write although the app cannot", () => {
    const pod = podOf(withVolume({ backup, restore: {} }, { readOnly: true }).get("Deployment"));

    assert.deepEqual(
      listAt(pod, "initContainers").map(({ name }) => name),
      ["restore-files", "sync"],
    );
    assert.deepEqual(
      listAt(pod, "volumes").find(({ name }) => name === "files"),
      { name: "files", persistentVolumeClaim: { claimName: "uploads" } },
    );
    assert.equal(listAt(listAt(pod, "containers")[0], "volumeMounts").at(-1)?.["readOnly"], true);
  });

  for (const [endpoint, rule] of [
    [undefined, { ports: [{ port: 443, protocol: "TCP" }] }],
    ["http://minio.storage/", { ports: [{ port: 80, protocol: "TCP" }] }],
    [
      "https://10.0.0.9:9000",
      { to: [{ ipBlock: { cidr: "10.0.0.9/32" } }], ports: [{ port: 9000, protocol: "TCP" }] },
    ],
  ] as const) {
    it(`opens the app's egress to ${endpoint ?? "Amazon S3"}, which a backup alone does not`, () => {
      const egress = (props: object): readonly Part[] =>
        listAt(
          withVolume({ backup: { ...backup, endpoint }, ...props }).get("NetworkPolicy", "app"),
          "spec",
          "egress",
        ).slice(1);

      assert.deepEqual(egress({ restore: {} }), [rule]);
      assert.deepEqual(egress({}), []);
    });
  }

  it("reads another volume's backups without taking any", () => {
    const from = { url: "s3://other", folder: "old", credentials: secret, password: bucket.password };

    const app = withVolume({ restore: { from, user: 1000 } });

    const { BUCKET_URL, FOLDER } = envOf(listAt(podOf(app.get("Deployment")), "initContainers")[0]);
    assert.deepEqual([app.findings, BUCKET_URL, FOLDER], [[], "s3://other", "old"]);
    assert.ok(!app.objects.some(({ kind }) => kind === "CronJob"));
  });

  it("keeps its script, because a change restarts the apps that have it", () => {
    assert.equal(digest(restoreScript()), "bc62d6bf");
    assert.equal(digest(requireBackupScript()), "13ac5d3b");
  });
});

describe("the user of a backup", () => {
  for (const [user, warnings] of [
    [1000, 2],
    [999, 0],
    ["root", 0],
  ] as const) {
    it(`gets ${warnings === 0 ? "no" : "a"} warning if it is ${user}, and the app's is 999`, () => {
      const { findings } = render((chart) => {
        database(chart, { backup: { ...bucket, user } });
        const volume = new Volume(chart, "uploads", { size: "1Gi", backup: { ...bucket, user } });
        new Worker(chart, "app", { image, user: 999, volumes: { files: { path: "/files", volume } } });
      });

      assert.equal(findings.filter(({ code }) => code === "backup-user-differs").length, warnings);
    });
  }
});

describe("the folders of backups", () => {
  const twoVolumes = (second: object): readonly string[] =>
    render((chart) => {
      new Volume(chart, "uploads", { size: "1Gi", backup });
      new Volume(chart, "avatars", { size: "1Gi", backup: { ...backup, ...second } });
    }).findings.map(({ message }) => message);

  it("must differ between volumes", () => {
    assert.deepEqual(twoVolumes({}), []);
    assert.match(
      twoVolumes({ to: `${backup.to}/`, folder: "uploads" }).join(),
      /"uploads-backup".* another volume to the same folder/,
    );
  });
});

describe("the example of volume backups", () => {
  it("renders without a warning", async () => {
    const env = { ...process.env, CDK8S_OUTDIR: await mkdtemp(join(tmpdir(), "keelson-example-")) };
    const example = join(import.meta.dirname, "../../examples/volume-backup/main.ts");

    const { output } = succeed(
      await runCommand(process.execPath, ["--conditions=keelson-source", example], { env }),
    );

    const [file = ""] = await readdir(env.CDK8S_OUTDIR);
    assert.match(await readFile(join(env.CDK8S_OUTDIR, file), "utf8"), /name: store-backup-0/);
    assert.equal(output, "");
    await rm(env.CDK8S_OUTDIR, { recursive: true });
  });
});

describe("the backups of a StatefulService", () => {
  const dump = { command: ["dump"] };
  const app = (): Rendering =>
    render((chart) => {
      database(chart, {
        replicas: 2,
        env: { MODE: "fast" },
        backup: { ...bucket, dump },
        restore: { overwrite: "today" },
      });
    });

  it("have a CronJob for each pod, on its node and with its claims", () => {
    const job = podOf(app().get("CronJob", "db-backup-1"));

    const claims = listAt(job, "volumes").flatMap(
      (each) => at(each, "persistentVolumeClaim", "claimName") ?? [],
    );
    assert.deepEqual(app().findings, []);
    assert.deepEqual(claims, ["data-db-1", "wal-db-1"]);
    assert.match(JSON.stringify(job["affinity"]), /"statefulset.kubernetes.io\/pod-name":"db-1"/);
  });

  it("dump with the app's image, variables and mounts, after a restore that never overwrites", () => {
    const [restore, , container] = listAt(podOf(app().get("CronJob", "db-backup-1")), "initContainers");

    const { MODE, BACKUP_HOST } = envOf(container);
    assert.deepEqual([container?.["image"], MODE, BACKUP_HOST], [image, "fast", "db-1.db-peers"]);
    assert.deepEqual(listAt(container, "volumeMounts")[1], {
      name: "data",
      mountPath: "/data",
      subPath: "db",
    });
    assert.deepEqual([envOf(restore)["POD"], envOf(restore)["OVERWRITE"]], ["db-1", ""]);
    assert.match(JSON.stringify(at(app().get("NetworkPolicy", "db"), "spec", "ingress")), /db-backup-1/);
  });

  it("are refused if it only mounts a Volume", () => {
    const { findings } = render((chart) => {
      const volume = new Volume(chart, "shared", { size: "1Gi" });
      database(chart, { volumes: { data: { path: "/data", volume } }, backup: bucket });
    });

    assert.deepEqual(
      findings.map(({ message }) => message),
      ["the service has no volumes of its own"],
    );
  });
});
