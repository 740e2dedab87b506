// `keelson bundle create` and `keelson export` have Node import this before the user's program, which then runs against
// mocks and reports what it declares. No provider starts, so no host, cluster or cloud is contacted. The report and the
// stack's state hold secrets, so both travel through pipes.
import { readFileSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import type * as Pulumi from "@pulumi/pulumi";
import { isMainThread } from "node:worker_threads";
import { startExport } from "../../delivery/gitops/exported-app.ts";
import { startCollecting } from "../../internal/toolchain/air-gap/needs.ts";
import type { StoredOutputs } from "./stored-outputs.ts";

const { project, stack, command } = Object.fromEntries(new URL(import.meta.url).searchParams);
const [stdin, channel] = [0, 3];

// Threads and forked processes inherit Node's options.
if (isMainThread && process.send === undefined) {
  // The program's copy of the SDK holds the mocks, and keelson may be installed elsewhere.
  const { runtime, secret } = createRequire(join(process.cwd(), "program.js"))(
    "@pulumi/pulumi",
  ) as typeof Pulumi;
  const needs = startCollecting();
  const exported = command === "export" ? startExport() : undefined;
  const stored = exported && (JSON.parse(readFileSync(stdin, "utf8")) as readonly StoredOutputs[]);
  const note = (token: string): void => {
    const name = token.replace(/^pulumi:providers:/, "").split(":")[0] ?? "";
    if (!needs.packages.includes(name)) needs.packages.push(name);
  };
  const mocks: Pulumi.runtime.Mocks = {
    newResource: ({ type, name, inputs }) => {
      note(type);
      // With their outputs, keelson's own resources would go on to contact hosts and clusters.
      if (stored === undefined || type.startsWith("keelson:"))
        return { id: undefined, state: inputs as Record<string, unknown> };
      // Mocks are not told the parent, so resources that differ only in that stay unknown.
      const [found, other] = stored.filter((each) => each.type === type && each.name === name);
      if (found === undefined || other !== undefined) return { id: undefined, state: {} };
      const secrets = Object.entries(found.secrets).map(([key, value]) => [key, secret(value)] as const);
      return { id: found.id, state: { ...found.plain, ...Object.fromEntries(secrets) } };
    },
    call: ({ token }) => {
      note(token);
      if (exported !== undefined && !token.startsWith("pulumi:")) exported.callsFunctions = true;
      return {};
    },
  };
  await runtime.setMocks(mocks, project, stack, true, "organization");
  process.once("exit", () => {
    writeFileSync(channel, JSON.stringify(exported ?? needs));
  });
}
