import type { Draft } from "../core/draft.ts";
import type { Identity } from "../core/identity.ts";
import type { OperatorResource, PostgresProps } from "./props.ts";

/**
 * Renders the Database through which the operator creates the extensions, in a running database too. Deleting it
 * leaves the database and its extensions alone.
 */
export function databaseOf(
  { name, labels }: Identity,
  database: string,
  extensions: readonly string[],
): OperatorResource {
  return {
    apiVersion: "postgresql.cnpg.io/v1",
    kind: "Database",
    metadata: { name, labels },
    spec: {
      cluster: { name },
      name: database,
      owner: database,
      databaseReclaimPolicy: "retain",
      extensions: extensions.map((extension) => ({ name: extension, ensure: "present" })),
    },
  };
}

/** The operator creates and drops these itself, depending on whether the cluster has a parameter with their prefix. */
const managed: Readonly<Record<string, string>> = {
  pg_stat_statements: '"pg_stat_statements.track": "top"',
  pgaudit: '"pgaudit.log": "ddl"',
};

/** Reports extensions that the operator would not create, or would drop again. */
export function checkExtensions(draft: Draft, { extensions = [] }: PostgresProps): void {
  extensions.forEach((name, index) => {
    const report = (message: string, fix: string): void => {
      draft.report("invalid-value", `extensions.${index}`, { message, fix });
    };
    const required = name === "earthdistance" ? "cube" : name === "vchord" ? "vector" : undefined;
    if (Object.hasOwn(managed, name))
      report(
        `CloudNativePG manages the extension "${name}"`,
        `Remove it, and set a parameter such as ${String(managed[name])}`,
      );
    else if (extensions.indexOf(name) < index)
      report(`"${name}" is listed twice`, "List each extension once");
    else if (required !== undefined && !extensions.slice(0, index).includes(required))
      report(
        `"${name}" requires "${required}", and the operator does not create it on its own`,
        `List "${required}" before it`,
      );
  });
}
