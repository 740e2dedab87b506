/** Runs a Pulumi program without its engine: `run-mocked.ts PROGRAM`. Writes what it registers, a line each. */
import { pathToFileURL } from "node:url";
import * as pulumi from "@pulumi/pulumi";
import { mockEngine } from "../support/engine/mocked-engine.ts";

const engine = await mockEngine({
  defaults: "compatible",
  remembered: { "keelson:index:LocalMachine": { address: "192.0.2.11" } },
});
await import(pathToFileURL(process.argv[2] ?? "").href);
await pulumi.runtime.disconnect();
engine.close();
for (const { type, name } of engine.registered) process.stdout.write(`${type} ${name}\n`);
process.exit(0);
