#!/usr/bin/env node
// `npm create keelson` runs this. It is JavaScript, since Node strips no types under node_modules.
import { readFileSync } from "node:fs";

// npm keeps the options before "--" as settings of its own, and passes their values on: "ha" would become the folder.
const kept = ["template", "t", "control-plane", "workers", "ci", "policy"].find((name) => {
  const setting = name === "ci" ? "cidr" : name.replace("-", "_");
  return process.env[`npm_config_${setting}`];
});
if (kept !== undefined) {
  console.error(`Cannot begin a project: npm has kept the option "${kept}" for itself
Put -- before the options: npm create keelson platform -- --template ha [KEELSON_INVALID_INPUT]`);
  process.exit(1);
}

const manifest = new URL(import.meta.resolve("keelson/package.json"));
const { bin } = JSON.parse(readFileSync(manifest, "utf8"));
process.argv.splice(2, 0, "init");
await import(new URL(bin.keelson, manifest).href);
