import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { runCommand, succeed } from "../harness/command.ts";
import type { NewUser } from "../harness/new-user.ts";

/** Sets a user's `KEELSON` to a repository with this working tree on `main`, and without any other branch or tag. */
export async function publishRepository(user: NewUser): Promise<void> {
  const archive = join(user.home, "sources.tar");
  const pack = 'git ls-files -zco --exclude-standard | tar -cf "$0" --ignore-failed-read --null -T -';
  succeed(await runCommand("sh", ["-c", pack, archive]));
  await user.write("sources.tar", await readFile(archive));
  await user.type(`git config --global user.name test; git config --global user.email test@localhost
    git init --quiet --initial-branch=main ~/origin
    tar -xf ~/sources.tar -C ~/origin
    git -C ~/origin add --all --force; git -C ~/origin commit --quiet --message "All files"
    export KEELSON="file://$HOME/origin"`);
}
