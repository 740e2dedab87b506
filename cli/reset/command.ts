import { confirm } from "@clack/prompts";
import { openOperation } from "../../bootstrap/index.ts";
import { connectionOf } from "../host-login.ts";
import { withPool } from "../stack/with-pool.ts";
import { hasTerminal, print } from "../stdio.ts";
import { passwordPrompt } from "../sudo-password.ts";
import type { ResetArguments } from "./options.ts";
import { type Prompts, resetByAddress } from "./reset.ts";

/** `keelson reset`. */
export async function runReset(args: ResetArguments, signal: AbortSignal): Promise<void> {
  const connection = connectionOf(args);
  const log = (host: string, line: string): void => {
    print(`${host}: ${line}`);
  };
  await withPool((pool) =>
    resetByAddress(
      openOperation({ pool, signal, log }),
      { ...args, connection },
      { print, ask: hasTerminal() ? atTerminal : undefined },
    ),
  );
}

const atTerminal: Prompts = {
  confirm: async (message) => (await confirm({ message, initialValue: false })) === true,
  password: passwordPrompt(),
};
