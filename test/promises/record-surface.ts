/**
 * Writes down what users of this version may name: `record-surface.ts FILE`. The file compiles as long as all of it is there:
 * exports, properties at every level, words that a property may have, how many arguments a call needs.
 */
import { writeFileSync } from "node:fs";
import { join, relative } from "node:path";
import ts from "typescript";

const clouds = ["hetzner", "openstack", "aws", "gcp", "azure", "eks", "gke", "aks"];
/** The entry points of the package, by what the file calls them. */
const modules = {
  constructs: "constructs/index.ts",
  testing: "constructs/testing/index.ts",
  clusters: "fleet/index.ts",
  bootstrap: "bootstrap/index.ts",
  delivery: "delivery/index.ts",
  errors: "internal/errors.ts",
  stacks: "stacks/index.ts",
  policy: "stacks/policy.ts",
  stacksTesting: "stacks/testing/index.ts",
  ...Object.fromEntries(clouds.map((name) => [name, `stacks/clouds/${name}/index.ts`])),
} as const;
const specifiers: Readonly<Record<string, string>> = {
  testing: "keelson/constructs/testing",
  stacksTesting: "keelson/stacks/testing",
  ...Object.fromEntries(clouds.map((name) => [name, `keelson/clouds/${name}`])),
};
const deepest = 5;

const root = join(import.meta.dirname, "../..");
const [file = "surface.ts"] = process.argv.slice(2);
const { config } = ts.readConfigFile(join(root, "tsconfig.json"), (path) => ts.sys.readFile(path)) as {
  config: object;
};
const { options } = ts.parseJsonConfigFileContent({ ...config, files: Object.values(modules) }, ts.sys, root);
const program = ts.createProgram(
  Object.values(modules).map((path) => join(root, path)),
  options,
);
const checker = program.getTypeChecker();
const lines: string[] = [];
/** Types by the first place that shows them, so that each is written down once. */
const seen = new Set<ts.Type>();

for (const [name, path] of Object.entries(modules)) {
  const source = program.getSourceFile(join(root, path));
  const module = source && checker.getSymbolAtLocation(source);
  if (module === undefined) throw new Error(`${path} exports nothing`);
  for (const symbol of checker.getExportsOfModule(module)) writeExport(name, symbol);
}
const imports = Object.keys(modules).map(
  (name) => `import type * as ${name} from "${specifiers[name] ?? `keelson/${name}`}";`,
);
const helpers = 'import type { Calls, Has, Made, May, Optional, Says } from "../promise.ts";';
writeFileSync(file, [...imports, helpers, "", "export type Promised = [", ...lines, "];", ""].join("\n"));

function writeExport(module: string, exported: ts.Symbol): void {
  const symbol = exported.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(exported) : exported;
  const name = `${module}.${exported.name}`;
  if (symbol.flags & ts.SymbolFlags.Value) {
    const type = checker.getTypeOfSymbol(symbol);
    lines.push(`  typeof ${name},`);
    for (const [kind, signatures] of [
      ["Calls", type.getCallSignatures()],
      ["Made", type.getConstructSignatures()],
    ] as const) {
      const signature = signatures.at(-1);
      if (signature === undefined || !isOpen(signature)) continue;
      const needed = signature.parameters.filter((each) => !isOptional(each)).length;
      lines.push(`  ${kind}<typeof ${name}, ${needed}>,`);
    }
  }
  if (!(symbol.flags & (ts.SymbolFlags.Type | ts.SymbolFlags.Class))) return;
  const type = checker.getDeclaredTypeOfSymbol(symbol);
  const generic = [symbol.declarations?.[0]].flatMap((each) =>
    each !== undefined &&
    (ts.isInterfaceDeclaration(each) || ts.isTypeAliasDeclaration(each) || ts.isClassDeclaration(each))
      ? (each.typeParameters ?? [])
      : [],
  );
  // What fits a parameter is for whoever fills it in to know.
  if (generic.some((each) => each.default === undefined)) return;
  writeType(name, type, 0);
}

/** What a value of the type has, and what it may be, below a place such as `stacks.Pool["drain"]`. */
function writeType(place: string, declared: ts.Type, depth: number): void {
  const type = checker.getNonNullableType(declared);
  if (seen.has(type) || depth > deepest) return;
  seen.add(type);
  const forms = type.isUnion() ? type.types : [type];
  write(
    "May",
    place,
    forms.flatMap((form) => (form.isStringLiteral() ? [form.value] : [])),
  );
  const objects = forms.filter(isOurs);
  const all = objects.flatMap((form) => checker.getPropertiesOfType(form)).filter(isNamed);
  const named = new Map(all.map((each) => [each.name, each]));
  write("Has", place, [...named.keys()]);
  if (objects.length === 1)
    write(
      "Optional",
      place,
      all.filter(isOptional).map(({ name }) => name),
    );
  for (const [name, property] of named) {
    writeType(`Says<${place}, ${JSON.stringify(name)}>`, checker.getTypeOfSymbol(property), depth + 1);
  }
  for (const form of forms.filter(({ flags }) => (flags & ts.TypeFlags.StringLike) === 0)) {
    writeItems(place, form, depth);
  }
}

/** The items of a list or a record. */
function writeItems(place: string, form: ts.Type, depth: number): void {
  const item = checker.getIndexTypeOfType(form, ts.IndexKind.Number);
  const entry = item ?? checker.getIndexTypeOfType(form, ts.IndexKind.String);
  if (entry === undefined) return;
  writeType(`Says<${place}, ${item === undefined ? "string" : "number"}>`, entry, depth + 1);
}

function write(word: "Has" | "May" | "Optional", place: string, names: readonly string[]): void {
  const list = names.map((name) => JSON.stringify(name)).join(" | ");
  if (list !== "") lines.push(`  ${word}<${place}, ${list}>,`);
}

/** An object whose properties this package has declared; Kubernetes' own and those of other packages are theirs. */
function isOurs(type: ts.Type): boolean {
  const paths = (type.symbol as ts.Symbol | undefined)?.declarations?.map((each) =>
    relative(root, each.getSourceFile().fileName),
  );
  const isData = (type.flags & ts.TypeFlags.Object) !== 0 && type.getCallSignatures().length === 0;
  return (
    isData &&
    paths !== undefined &&
    paths.every((path) => !/^\.\.|node_modules|constructs\/kubernetes\//.test(path))
  );
}

/** No private member, and nothing that is inherited from another package. */
function isNamed({ name, declarations = [] }: ts.Symbol): boolean {
  const isHidden = declarations.some(
    (each) =>
      (ts.getCombinedModifierFlags(each) & (ts.ModifierFlags.Private | ts.ModifierFlags.Protected)) !== 0,
  );
  const isForeign = declarations.every((each) => each.getSourceFile().fileName.includes("node_modules"));
  return !name.startsWith("__") && !name.startsWith("#") && !isHidden && !isForeign;
}

function isOptional(symbol: ts.Symbol): boolean {
  const [declaration] = symbol.declarations ?? [];
  if (declaration !== undefined && ts.isParameter(declaration))
    return checker.isOptionalParameter(declaration);
  return (symbol.flags & ts.SymbolFlags.Optional) !== 0;
}

/** Whether anybody may call it with a number of arguments that can be told. */
function isOpen({ declaration, parameters }: ts.Signature): boolean {
  const isRest = parameters.some((each) =>
    each.declarations?.some((one) => ts.isParameter(one) && one.dotDotDotToken !== undefined),
  );
  const isProtected =
    declaration !== undefined &&
    (ts.getCombinedModifierFlags(declaration) & ts.ModifierFlags.Protected) !== 0;
  return !isRest && !isProtected;
}
