import assert from "node:assert/strict";
import { globSync } from "node:fs";
import { join } from "node:path";
import ts from "typescript";
import { describeLong } from "../../support/harness/long.ts";

// The compiler does not check spreads for unknown properties, and the SDKs drop them silently.
describeLong("the arguments passed to the cloud SDKs", () => {
  it("have only properties that the SDKs' types declare", () => {
    const files = globSync(join(import.meta.dirname, "../../../stacks/clouds/**/*.ts"));
    const program = ts.createProgram(files, { module: ts.ModuleKind.NodeNext, strict: true });
    const checker = program.getTypeChecker();
    const seen = new Map<string, boolean>();
    const formsOf = (type: ts.Type): readonly ts.Type[] => {
      if (type.isUnion()) return type.types.flatMap(formsOf);
      return checker.isArrayType(type) ? formsOf(type.getNumberIndexType()!) : [type];
    };
    const isOfSdk = (type: ts.Type): boolean =>
      type
        .getProperties()
        .some(({ declarations }) =>
          /@pulumi\/(?!pulumi|kubernetes)/.test(declarations?.[0]?.getSourceFile().fileName ?? ""),
        );
    const compare = (given: ts.Type, wanted: ts.Type, path: string): void => {
      const form = formsOf(wanted).find((each) => isOfSdk(each) && !each.getProperty("urn"));
      if (form === undefined) return;
      const plain = formsOf(given).filter(
        (each) =>
          each.flags === ts.TypeFlags.Object && !each.getProperty("then") && !each.getProperty("apply"),
      );
      for (const property of plain.flatMap((each) => each.getProperties())) {
        const [known, place] = [form.getProperty(property.name), `${path}.${property.name}`];
        seen.set(place, known !== undefined);
        if (known) compare(checker.getTypeOfSymbol(property), checker.getTypeOfSymbol(known), place);
      }
    };
    const visit = (node: ts.Node): void => {
      const wanted =
        (ts.isObjectLiteralExpression(node) || ts.isIdentifier(node)) && checker.getContextualType(node);
      if (wanted) compare(checker.getTypeAtLocation(node), wanted, checker.typeToString(wanted));
      ts.forEachChild(node, visit);
    };

    for (const file of files) visit(program.getSourceFile(file)!);

    assert.ok(seen.get("KubernetesClusterArgs.networkProfile.networkDataPlane"));
    assert.deepEqual(
      [...seen].filter(([, isKnown]) => !isKnown),
      [],
    );
  });
});
