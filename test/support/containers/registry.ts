import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { succeed } from "../harness/command.ts";
import type { EngineLab } from "./engine-lab.ts";

/** Starts Debian's registry as https://registry.test in the lab, with a DNS server for its name. Returns its CA. */
export async function startRegistry(lab: EngineLab): Promise<string> {
  const [certificate, key, config] = ["registry.crt", "registry.key", "registry.json"].map((name) =>
    join(lab.folder, name),
  ) as [string, string, string];
  const subject = "-subj /CN=registry.test -addext subjectAltName=DNS:registry.test";
  const request = `openssl req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 ${subject}`;
  succeed(await lab.runAsRoot(`${request} -keyout ${key} -out ${certificate}`));
  const storage = { filesystem: { rootdirectory: join(lab.folder, "registry") } };
  const http = { addr: "192.0.2.10:443", tls: { certificate, key } };
  writeFileSync(config, JSON.stringify({ version: "0.1", storage, http }));
  lab.serve("docker-registry", "serve", config);
  const dns = ["--conf-file=/dev/null", "--no-resolv", "--bind-interfaces", "--listen-address=192.0.2.10"];
  lab.serve(
    "dnsmasq",
    "--keep-in-foreground",
    ...dns,
    "--address=/#/",
    "--host-record=registry.test,192.0.2.10",
  );
  const ready = `curl --silent --fail --retry 10 --retry-all-errors --cacert ${certificate} https://registry.test/v2/`;
  succeed(await lab.runAsRoot(ready));
  return readFileSync(certificate, "utf8");
}
