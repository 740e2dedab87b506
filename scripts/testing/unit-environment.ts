import { accessSync, constants, realpathSync, statSync } from "node:fs";
import { mkdir, mkdtemp, rm, symlink } from "node:fs/promises";
import { tmpdir } from "node:os";
import { delimiter, join, resolve } from "node:path";
import type { Environment } from "./children.ts";

/** The utilities of POSIX that work on files, text and processes. */
const posixTools = `[ awk basename cat chgrp chmod chown cksum cmp comm cp cut date dd df diff dirname du echo env expr
  false find fold grep head id kill ln ls mkdir mkfifo mv nice nohup od paste printf pwd readlink realpath rm rmdir sed
  sh sleep sort tail tee test timeout touch tr true uname uniq wc xargs`;

/** What host scripts also use, and what no Linux distribution installs without: coreutils, util-linux, tar and gzip. */
const baseTools = `base64 flock gzip install mktemp nproc seq setsid sha256sum stat sync tac tar truncate yes`;

/** Without /proc, keelson reads a process's start time from `ps`. A Linux container often lacks it. */
const platformTools = process.platform === "linux" ? [] : ["ps"];

/** The only binaries of the computer that a unit test finds, besides Node. */
const allowedTools = [...`git ${posixTools} ${baseTools}`.split(/\s+/), ...platformTools];

/** The variables with which a developer or CI controls the tests themselves. */
const allowedVariables = /^(CI|KEELSON_SEED|KEELSON_UPDATE_GOLDEN|MOCHA_OPTIONS|NODE_COMPILE_CACHE|TEST_.*)$/;

/**
 * Gives `work` the environment of the unit tests, which is the same on every computer. It has only what is listed here, so
 * a test that needs anything else fails for its author too.
 */
export async function withUnitEnvironment<Result>(
  work: (env: Environment) => Promise<Result>,
): Promise<Result> {
  // On macOS, the temporary folder is behind a symbolic link.
  const temporary = realpathSync(tmpdir());
  const folder = await mkdtemp(join(temporary, "keelson-unit-"));
  const [bin, home] = [join(folder, "bin"), join(folder, "home")];
  const umask = process.umask(0o022);
  try {
    await Promise.all([mkdir(home), linkTools(bin)]);
    const hidden = Object.keys(process.env).filter((name) => !allowedVariables.test(name));
    return await work({
      ...Object.fromEntries(hidden.map((name) => [name, undefined])),
      PATH: bin,
      HOME: home,
      TMPDIR: temporary,
      TZ: "UTC",
      KEELSON_SOURCES: "path,cache",
      GIT_CONFIG_NOSYSTEM: "1",
      // In a container, the checkout often belongs to another user, and the setting that allows this is hidden now.
      GIT_CONFIG_COUNT: "1",
      GIT_CONFIG_KEY_0: "safe.directory",
      GIT_CONFIG_VALUE_0: process.cwd(),
    });
  } finally {
    process.umask(umask);
    await rm(folder, { recursive: true, force: true });
  }
}

async function linkTools(bin: string): Promise<void> {
  await mkdir(bin);
  await symlink(process.execPath, join(bin, "node"));
  const folders = (process.env["PATH"] ?? "").split(delimiter);
  for (const name of allowedTools) {
    const found = folders.map((folder) => resolve(folder, name)).find(isExecutable);
    if (found !== undefined) await symlink(found, join(bin, name));
  }
}

/** A PATH often names folders that are missing, or that belong to another user. */
function isExecutable(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return statSync(path).isFile();
  } catch {
    return false;
  }
}
