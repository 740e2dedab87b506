import { isDeepStrictEqual } from "node:util";
import { parseExport } from "../../stacks/pulumi-internals/stack-export.ts";
import { parseUrn } from "../../stacks/pulumi-internals/urn.ts";

/** What the mocks answer for a resource of the stack's state. */
export interface StoredOutputs {
  readonly type: string;
  readonly name: string;
  readonly id: string | undefined;
  readonly plain: Readonly<Record<string, unknown>>;
  /** The outputs that are secrets or hold one. */
  readonly secrets: Readonly<Record<string, unknown>>;
}

/** Reads the output of `pulumi stack export --show-secrets`, without keelson's own resources. */
export function storedOutputs(state: string): readonly StoredOutputs[] {
  const withoutSecrets = parseExport(state, "omit").resources;
  return parseExport(state, "reveal").resources.flatMap(
    ({ urn, type, id, outputs = {}, delete: isOld }, index) => {
      if (isOld === true || type.startsWith("keelson:")) return [];
      const { plain = [], secrets = [] } = Object.groupBy(Object.entries(outputs), ([key, value]) =>
        isDeepStrictEqual(value, withoutSecrets[index]?.outputs?.[key]) ? "plain" : "secrets",
      );
      return [
        {
          type,
          name: parseUrn(urn).name,
          id,
          plain: Object.fromEntries(plain),
          secrets: Object.fromEntries(secrets),
        },
      ];
    },
  );
}
