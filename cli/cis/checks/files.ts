import { listed } from "../../../internal/validation/listed.ts";
import { passIf, type Verdict } from "../control.ts";
import type { FileGroup, FlagName, ProcessName } from "../evidence/host-script.ts";
import { type FileMode, type Host, parseModes } from "../evidence/host.ts";
import { MissingEvidence } from "../evidence/reading.ts";

/** Selects the files that a control is about. */
export type Files = (host: Host) => readonly FileMode[];

/** The files of a group whose names end with `ending`, without its folders. */
export function filesOf(group: FileGroup, ending = ""): Files {
  return (host) => host.files(group).filter(({ path, isFolder }) => !isFolder && path.endsWith(ending));
}

/** The file or folder that a running component uses for one of its flags. */
export function usedBy(name: ProcessName, flag: FlagName): Files {
  return (host) => parseModes(host.process(name).file(flag));
}

/** Passes if no file has a permission bit that `most` lacks. */
export function modeAtMost(most: number, files: Files): (host: Host) => Verdict {
  return (host) =>
    evaluate(
      files(host),
      ({ mode }) => (mode & ~most) === 0,
      ({ mode }) => `mode ${mode.toString(8).padStart(3, "0")}`,
    );
}

export function ownedBy(wanted: string, files: Files): (host: Host) => Verdict {
  return (host) =>
    evaluate(
      files(host),
      ({ owner }) => owner === wanted,
      ({ owner }) => `owner ${owner}`,
    );
}

export function ownedByRoot(files: Files): (host: Host) => Verdict {
  return ownedBy("root:root", files);
}

/** Names the offending files, or else summarizes all of them. */
function evaluate(
  files: readonly FileMode[],
  isMet: (file: FileMode) => boolean,
  describe: (file: FileMode) => string,
): Verdict {
  if (files.length === 0) throw new MissingEvidence("the file does not exist");
  const offending = files.filter((file) => !isMet(file));
  const named = (file: FileMode): string => `${file.path} has ${describe(file)}`;
  if (offending.length > 0) return passIf(false, listed(offending.map(named)));
  if (files.length <= 2) return passIf(true, listed(files.map(named)));
  return passIf(true, `${files.length} files have ${[...new Set(files.map(describe))].join(" or ")}`);
}
