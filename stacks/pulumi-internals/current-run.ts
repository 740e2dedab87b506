import * as pulumi from "@pulumi/pulumi";

/** Whether the program runs under `pulumi.runtime.setMocks`, where it must neither write files nor connect to anything. */
export function isMocked(): boolean {
  return pulumi.runtime.getEngine() === undefined;
}
