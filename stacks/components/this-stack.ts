import * as pulumi from "@pulumi/pulumi";
import type { StackId } from "../engine/stack-records.ts";

/** The stack whose program runs. */
export function thisStack(): StackId {
  return `${pulumi.getProject()}/${pulumi.getStack()}`;
}
