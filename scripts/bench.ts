// Runs one benchmark of scripts/bench/. Each of them reads its own options from the command line.
import "../test/support/harness/machine-driver.ts";

const benchmarks: Readonly<Record<string, string>> = {
  bootstrap: "Two clusters and an app from nothing, beside kubeadm",
  charts: "An unchanged preview of the Helm charts in a folder, beside helm template",
  cold: "npm start in a fresh clone with empty caches",
  constructs: "Synthesis, beside cdk8s-plus and plain cdk8s",
  drivers: "npm start with Podman, beside nspawn",
  fleet: "Releases to many API servers with the real Pulumi engine",
  "fleet-plan": "Placement of 1,000 apps on 1,000 clusters",
  ha: "Failover when each control-plane host loses power",
  hardening: 'A new cluster with and without hardening: "cis"',
  hosted: "Start-up time and memory of hosted control planes",
  "one-app": "A new image for one app among many, beside helmfile and an earlier release",
  release: "A release of many objects, beside kubectl",
  scoreboard: "One app in three libraries, checked by independent tools",
  since: "The current code beside an earlier commit",
  ssh: "Connections through a bastion, and the cost of one more worker",
  upgrade: "A Kubernetes upgrade, beside kubeadm",
  uplink: "A new cluster from behind a slow link",
  workers: "An unchanged update of a cluster with 50 and with 500 simulated workers",
};

const [name] = process.argv.splice(2, 1);
if (name !== undefined && Object.hasOwn(benchmarks, name)) {
  await import(`./bench/${name}.ts`);
} else if (name === undefined || name === "--help") {
  process.stdout.write(usage());
} else {
  process.stderr.write(`Cannot run benchmark "${name}": there is none of that name\n\n${usage()}`);
  process.exitCode = 2;
}

function usage(): string {
  const rows = Object.entries(benchmarks).map(([each, summary]) => `  ${each.padEnd(12)}${summary}\n`);
  return `Usage: npm run bench -- NAME [options]\n\n${rows.join("")}`;
}
