import * as pulumi from "@pulumi/pulumi";

const withoutMonitor = {};
const simulated = new WeakSet<object>();

/** A key for what belongs to one run. The Automation API runs several programs in one process, each with its own monitor. */
export function currentRun(): object {
  return pulumi.runtime.getMonitor() ?? withoutMonitor;
}

/** Whether a real Pulumi engine runs the program. */
export function hasEngine(): boolean {
  return pulumi.runtime.getEngine() !== undefined;
}

/** Whether the program runs under `pulumi.runtime.setMocks`, where it must neither write files nor connect to anything. */
export function isMocked(): boolean {
  return !hasEngine() && !simulated.has(currentRun());
}

/** For keelson's own tests, whose mocks stand for an engine: until the next `setMocks`, `isMocked` is false. */
export function treatMocksAsEngine(): void {
  simulated.add(currentRun());
}

/** Calls `observe` with the type of each resource that the program declares from now on. Mocks may have no root resource for that. */
export function onNewResource(observe: (type: string) => void): void {
  if (pulumi.runtime.getStackResource() === undefined) return;
  pulumi.runtime.registerStackTransformation(({ type }) => {
    observe(type);
    return undefined;
  });
}
