import { openStack } from "../stack/open-stack.ts";
import { print } from "../stdio.ts";
import { alignColumns } from "../terminal-text.ts";
import { type ListedSecret, secretsIn } from "./inventory.ts";
import type { SecretArguments } from "./options.ts";

/** `keelson secret list`. */
export async function listSecrets(args: SecretArguments, signal: AbortSignal): Promise<void> {
  const secrets = secretsIn((await openStack(args, signal)).exported);
  if (args.json) {
    for (const secret of secrets) print(JSON.stringify(secret));
    return;
  }
  const table = (heading: string, changedBy: ListedSecret["changedBy"]): string => {
    const rows = secrets
      .filter((each) => each.changedBy === changedBy)
      .map(({ owner, secret, action }) => [owner, secret, action]);
    return [heading, ...(rows.length === 0 ? ["none"] : alignColumns(rows)).map((line) => `  ${line}`)].join(
      "\n",
    );
  };
  print(
    `${table("A new secretGeneration rotates these:", "keelson")}\n\n${table("Change these yourself:", "user")}`,
  );
}
