import { Document, Scalar, visit } from "yaml";
import { documentText } from "../../internal/validation/yaml-text.ts";

/** The YAML of an exported file. It quotes all that resembles a number or a date, because Kustomize and sops read it too. */
export function fileText(content: object): string {
  const document = new Document(content, { aliasDuplicateObjects: false, compat: "yaml-1.1" });
  visit(document, {
    Scalar: (_, node) => {
      if (typeof node.value === "string" && /^(?:[-+]?\.?\d\S*|=|<<)$/u.test(node.value))
        node.type = Scalar.QUOTE_DOUBLE;
    },
  });
  return documentText(document, { lineWidth: 0, blockQuote: "literal" });
}
