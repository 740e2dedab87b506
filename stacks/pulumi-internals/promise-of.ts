import type * as pulumi from "@pulumi/pulumi";

/** The value of an Output without its dependencies; undefined if a preview does not know it. */
export function promiseOf<T>(output: pulumi.Output<T>): Promise<T | undefined> {
  return (output as unknown as { promise(): Promise<T | undefined> }).promise();
}
