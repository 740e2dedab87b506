import { mkdtemp, rm } from "node:fs/promises";
import { cpus, loadavg, release, tmpdir, totalmem } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { printLine } from "../local/output.ts";
import { runCommand, succeed } from "../../test/support/harness/command.ts";
import { RemoteHosts } from "../../test/support/clusters/remote-hosts.ts";
import { defaultKubernetes, resolveBundle } from "../../internal/toolchain/index.ts";
import { ClientLink, type Traffic } from "./support/client-link.ts";
import { packedProgram, usePackedProvider } from "./support/packed-program.ts";

/**
 * `npm run bench -- uplink`: `pulumi up` creates three control planes and two workers from behind a 10 Mbit/s link, with
 * artifacts from the stand-in for upstream. `unthrottled throttled offline` chooses rows and their order.
 */
const scenarios = {
  unthrottled: { title: "unthrottled, hosts download", megabits: undefined, isOffline: false },
  throttled: { title: "10 Mbit/s, hosts download", megabits: 10, isOffline: false },
  offline: { title: "10 Mbit/s, hosts have no route", megabits: 10, isOffline: true },
} as const;
type Name = keyof typeof scenarios;

interface Row extends Traffic {
  readonly name: Name;
  readonly seconds: number;
  readonly ready: number;
  /** The mean of the one-minute load average during the run. */
  readonly load: number;
  /** Of one compressed bundle, in bytes; measured for hosts without a route. */
  readonly bundle: number | undefined;
}

const hostNames = ["cp1", "cp2", "cp3", "w1", "w2"];
const mebibyte = 2 ** 20;
const { positionals } = parseArgs({ allowPositionals: true });
const unknown = positionals.find((name) => !(name in scenarios));
if (unknown !== undefined)
  throw new Error(`Cannot measure "${unknown}": the rows are ${Object.keys(scenarios).join(", ")}`);

const directory = await mkdtemp(join(tmpdir(), "keelson-bench-"));
process.env["KEELSON_STATE"] = join(directory, "state");
const program = await packedProgram("remote-hosts", "test/e2e/programs");
const rows: Row[] = [];
try {
  for (const name of positionals.length > 0 ? positionals : Object.keys(scenarios))
    rows.push(await measure(name as Name));
  await rm(directory, { recursive: true, force: true });
} finally {
  print();
}

async function measure(name: Name): Promise<Row> {
  const { title, megabits, isOffline } = scenarios[name];
  printLine(`Measuring: ${title}`);
  const hosts = new RemoteHosts("uplink");
  let link: ClientLink | undefined;
  try {
    await hosts.open(hostNames);
    await hosts.user.write("project/index.ts", `import "${program}/index.ts";`);
    await usePackedProvider(join(hosts.user.home, "project/Pulumi.yaml"));
    await hosts.upstream.prepare();
    link = new ClientLink(hosts.gateway);
    await link.open(megabits);
    if (isOffline) await link.keepMachinesFrom(new URL(hosts.upstream.url).port);
    const bundle = isOffline ? await downloadBundle(hosts) : undefined;
    const timing = await timeUp(hosts, link);
    const ready = (await hosts.kubectl("get nodes --no-headers")).match(/ Ready /g)?.length ?? 0;
    return { name, ...timing, ...(await link.traffic()), ready, bundle };
  } finally {
    await link?.close();
    await hosts.close();
  }
}

async function timeUp(hosts: RemoteHosts, link: ClientLink): Promise<Pick<Row, "seconds" | "load">> {
  const loads = [loadavg()[0]!];
  const timer = setInterval(() => loads.push(loadavg()[0]!), 5000);
  const start = performance.now();
  const result = await hosts.try(`${link.prefix} pulumi up --yes --skip-preview`);
  clearInterval(timer);
  printLine(succeed(result).output);
  return {
    seconds: (performance.now() - start) / 1000,
    load: loads.reduce((sum, load) => sum + load) / loads.length,
  };
}

/** Fills the client's cache without the link, and returns the size that `tar | gzip -6` gives the bundle's files. */
async function downloadBundle({ cache, upstream }: RemoteHosts): Promise<number> {
  const bundle = await resolveBundle(defaultKubernetes, { cache, origin: "upstream", env: upstream.env });
  const script = 'set -o pipefail; tar --create --dereference --directory "$0" "$@" | gzip -6 | wc --bytes';
  const paths = bundle.files.map(({ path }) => path);
  return Number(succeed(await runCommand("bash", ["-c", script, bundle.directory, ...paths])).stdout);
}

function print(): void {
  const memory = (totalmem() / 1024 ** 3).toFixed(0);
  const lines = rows.map((row) => {
    const traffic = [row.sent, row.received].map((bytes) => (bytes / mebibyte).toFixed(1));
    const cells = [
      row.seconds.toFixed(0),
      ...traffic,
      `${row.ready} of ${hostNames.length}`,
      row.load.toFixed(1),
    ];
    return `| ${[scenarios[row.name].title, ...cells, verdicts(row).join("; ")].join(" | ")} |\n`;
  });
  process.stdout.write(
    `\n${cpus().length} processors, ${memory} GiB, Linux ${release()}, Kubernetes ${defaultKubernetes}\n\n` +
      `| client link | seconds | sent, MiB | received, MiB | nodes ready | load | targets |\n` +
      `|---|---:|---:|---:|---:|---:|---|\n${lines.join("")}`,
  );
}

function verdicts({ name, sent, seconds, bundle }: Row): readonly string[] {
  const verdict = (value: number, limit: number, unit: string): string =>
    `${value.toFixed(2)} ${unit} (at most ${limit}: ${value <= limit ? "met" : "MISSED"})`;
  if (bundle !== undefined)
    return [verdict(sent / bundle, 1.1, `× a bundle of ${(bundle / mebibyte).toFixed(1)} MiB`)];
  if (name === "unthrottled") return [];
  const unthrottled = rows.find((row) => row.name === "unthrottled");
  const time = unthrottled === undefined ? [] : [verdict(seconds / unthrottled.seconds, 1.3, "× the time")];
  return [verdict(sent / mebibyte, 10, "MiB"), ...time];
}
