/**
 * Prints the cloud resources that a program declares under Pulumi's mocks: `record-clouds.ts PROGRAM`. To record a
 * version, run it with the condition `keelson-source` on a copy of the program in a checkout of that version.
 */
import { pathToFileURL } from "node:url";
import * as pulumi from "@pulumi/pulumi";
import { cloudOutputs } from "../support/clouds/mocked-clouds.ts";
import { mockEngine } from "../support/engine/mocked-engine.ts";

const engine = await mockEngine({ defaults: "compatible", remembered: cloudOutputs });
engine.lookups["getAmi"] = () => ({ id: "ami-0" });
engine.lookups["getAddonVersion"] = () => ({ version: "v1" });
await import(pathToFileURL(process.argv[2] ?? "").href);
await pulumi.runtime.disconnect();
engine.close();
const lines = engine.registered
  .filter(({ type }) => /^(aws|gcp|azure):|:PoolDrain$/.test(type))
  .map(({ type, name, inputs, ignored }) => JSON.stringify({ type, name, inputs, ignored }))
  .toSorted();
process.stdout.write(`${lines.join("\n")}\n`, () => process.exit(0));
