import type { MachineDriver } from "../../../internal/machines/driver.ts";

/** Takes the place of internal/machines/index.ts in the bundle. The test at SIMULATED_MACHINES_URL has the machines. */
export function localMachines(): Pick<MachineDriver, "kind" | "ports" | "create" | "inspect" | "destroy"> {
  return {
    kind: "nspawn",
    ports: {
      publish: (spec) => ask("publish", spec),
      isPublished: (name) => ask("isPublished", { name }),
      unpublish: (name) => ask("unpublish", { name }),
    },
    create: (spec) => ask("create", spec),
    inspect: (name) => ask("inspect", { name }),
    destroy: (name) => ask("destroy", { name }),
  };
}

export function chooseDriver(): Promise<ReturnType<typeof localMachines>> {
  return Promise.resolve(localMachines());
}

async function ask<Result>(verb: string, body: object): Promise<Result> {
  const url = process.env["SIMULATED_MACHINES_URL"];
  if (url === undefined) throw new Error("This test has no simulated local machines");
  const response = await fetch(`${url}/${verb}`, { method: "POST", body: JSON.stringify(body) });
  if (!response.ok) throw new Error(await response.text());
  return ((await response.json()) as { result: Result }).result;
}
