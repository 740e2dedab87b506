// Facts that many resources have in common go from the program to the provider in a file, and the inputs hold only its
// path. A function of the provider could not take them, because a program does not know which provider a transform chooses.
import { readFileSync } from "node:fs";
import { KeelsonError, messageOf } from "../../../internal/errors.ts";

/** @throws KeelsonError KEELSON_INVALID_INPUT if the file is gone */
export function readSharedFacts(path: string): unknown {
  try {
    return JSON.parse(readFileSync(path, "utf8"));
  } catch (cause) {
    throw new KeelsonError(
      "KEELSON_INVALID_INPUT",
      `Cannot check that this change is safe: ${messageOf(cause)}`,
      {
        fix: "Run the command again. The program and keelson's provider need the same temporary folder",
        cause,
      },
    );
  }
}
