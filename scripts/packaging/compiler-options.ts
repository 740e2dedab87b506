import { join } from "node:path";
import ts from "typescript";

/** The options in the tsconfig.json of `root`. */
export function compilerOptions(root: string): ts.CompilerOptions {
  const file = ts.readConfigFile(join(root, "tsconfig.json"), (path) => ts.sys.readFile(path));
  return ts.parseJsonConfigFileContent(file.config, { ...ts.sys, readDirectory: () => [] }, root).options;
}
