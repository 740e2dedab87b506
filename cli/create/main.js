#!/usr/bin/env node
// `npm create keelson` runs this file. It is JavaScript because Node does not strip types under node_modules.
import { readFileSync } from "node:fs";

// npm consumes options before "--" as its own settings but passes their values on, so "ha" would become the directory
// name.
const kept = [
  "template",
  "t",
  "control-plane",
  "workers",
  "stack",
  "install",
  "package-manager",
  "ci",
  "policy",
].find((name) => {
  const setting = name === "ci" ? "cidr" : name.replace("-", "_");
  return process.env[`npm_config_${setting}`];
});
if (kept !== undefined) {
  console.error(`Cannot create a project: npm consumed the option "${kept}" instead of passing it to keelson
Put -- before the options: npm create keelson platform -- --template ha [KEELSON_INVALID_INPUT]`);
  process.exit(1);
}

const manifest = new URL(import.meta.resolve("keelson/package.json"));
const { bin } = JSON.parse(readFileSync(manifest, "utf8"));
process.argv.splice(2, 0, "init");
await import(new URL(bin.keelson, manifest).href);
