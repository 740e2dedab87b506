import { Document, Scalar, visit } from "yaml";

/** Writes YAML that Go's parsers read as the same data. They know more spellings of numbers than either YAML version. */
export function yamlText(content: object): string {
  const document = new Document(content, { aliasDuplicateObjects: false, compat: "yaml-1.1" });
  visit(document, {
    Scalar: (_, node) => {
      if (typeof node.value === "string" && /^(?:[-+]?\.?\d\S*|=|<<)$/u.test(node.value))
        node.type = Scalar.QUOTE_DOUBLE;
    },
  });
  return document.toString({ lineWidth: 0, blockQuote: "literal" });
}
