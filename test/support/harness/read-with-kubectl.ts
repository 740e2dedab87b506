import { devNull } from "node:os";
import { join } from "node:path";
import { resolve } from "../../../internal/toolchain/resolve.ts";
import { runCommand, succeed } from "./command.ts";

/** The object in a file, as kubectl parses it. No server is contacted. */
export async function readWithKubectl(file: string): Promise<unknown> {
  const kubectl = join((await resolve("kubectl")).directory, "kubectl");
  const args = [
    "label",
    "--local",
    `--kubeconfig=${devNull}`,
    `--filename=${file}`,
    "--output=json",
    "read=true",
  ];
  return JSON.parse(succeed(await runCommand(kubectl, args)).stdout) as unknown;
}
