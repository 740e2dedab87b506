import { randomBytes } from "node:crypto";
import type { Machine } from "../../../internal/machines/driver.ts";
import { SshPool } from "../../../internal/ssh/pool.ts";

/** A user whose sudo asks for a password, like the one that a distribution's installer creates. */
export interface SudoUser {
  readonly user: string;
  readonly sudoPassword: string;
}

export function newSudoUser(user: string): SudoUser {
  return { user, sudoPassword: randomBytes(12).toString("hex") };
}

/** Creates the user on a machine. It logs in with the machine's key. */
export async function addSudoUser(machine: Machine, { user, sudoPassword }: SudoUser): Promise<void> {
  const script = `set -e
useradd --create-home --groups sudo --shell /bin/bash ${user}
chpasswd
cp -r /root/.ssh /home/${user}/.ssh && chown -R ${user}: /home/${user}/.ssh`;
  const pool = new SshPool();
  try {
    await pool.get(machine.name, machine).run(script, { stdin: `${user}:${sudoPassword}\n` });
  } finally {
    await pool.close();
  }
}
