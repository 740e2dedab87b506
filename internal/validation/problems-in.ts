import { KeelsonError, messageOf, type Problem, ProblemsError } from "../errors.ts";

/** The problems of a ProblemsError, or any other error as one problem at `where`. */
export function problemsIn(error: unknown, where = ""): readonly Problem[] {
  if (error instanceof ProblemsError) return error.problems;
  if (KeelsonError.is(error)) return [{ code: error.code, where, message: error.message, fix: error.fix }];
  return [{ code: "KEELSON_INTERNAL", where, message: messageOf(error) }];
}
