import {
  type Dirent,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmdirSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { dirname, join, posix } from "node:path";
import { KeelsonError, messageOf } from "../../internal/errors.ts";

/** What an export does to one file. */
export interface FileChange {
  readonly path: string;
  readonly action: "create" | "update" | "delete";
}

const draftSuffix = ".keelson-draft";

/**
 * The files that the exports of one stack have written into a folder. Each names the stack and its own path in its first
 * line, so neither other files nor copies are taken for them, and no index can be lost or get a merge conflict.
 */
export class OutputFolder {
  /** The text below the first line of each file of the last export, by its path. */
  readonly earlier = new Map<string, string>();
  readonly #root: string;
  readonly #stack: string;
  /** Left by an export that was killed. */
  readonly #drafts = new Set<string>();
  /** All files in the stack's folders, except for drafts. */
  readonly #found: string[] = [];

  /** `subfolder` is the name of the stack's folder within each cluster's. */
  constructor(root: string, stack: string, subfolder: string) {
    this.#root = root;
    this.#stack = stack;
    try {
      for (const cluster of this.#entries(""))
        if (cluster.isDirectory()) this.#read(`${cluster.name}/${subfolder}`);
    } catch (cause) {
      throw this.#failure("read", cause);
    }
  }

  /**
   * What writing these files would change.
   *
   * @throws KeelsonError KEELSON_INVALID_INPUT if something that keelson has not written is in the way
   */
  plan(files: ReadonlyMap<string, string>): readonly FileChange[] {
    const changed = [...files].filter(([path, text]) => this.earlier.get(path) !== text);
    for (const [path] of changed) if (!this.earlier.has(path)) this.#requireFree(path);
    this.#requireNoRemains([...files.keys()]);
    return [
      ...changed.map(([path]): FileChange => ({
        path,
        action: this.earlier.has(path) ? "update" : "create",
      })),
      ...[...this.earlier.keys()].flatMap((path): FileChange[] =>
        files.has(path) ? [] : [{ path, action: "delete" }],
      ),
    ];
  }

  /** Makes the planned changes, or none. It is synchronous, so that an interrupt cannot stop it halfway. */
  write(files: ReadonlyMap<string, string>, changes: readonly FileChange[]): void {
    const started: FileChange[] = [];
    try {
      for (const { path } of changes) this.#writeDraft(path, files.get(path));
      for (const change of changes) {
        this.#replace(change.path, change.action === "delete");
        started.push(change);
      }
    } catch (cause) {
      for (const { path, action } of started) {
        this.#writeDraft(path, this.earlier.get(path));
        this.#replace(path, action === "create");
      }
      throw this.#failure("write", cause);
    } finally {
      this.#tidy([...this.#drafts, ...changes.map(({ path }) => path + draftSuffix)]);
    }
  }

  #header(path: string): string {
    return `# Written by \`keelson export\` for stack ${this.#stack} as ${path}. Do not edit.\n`;
  }

  #entries(folder: string): readonly Dirent[] {
    const path = join(this.#root, folder);
    const exists = lstatSync(path, { throwIfNoEntry: false });
    return exists !== undefined && (folder === "" || exists.isDirectory())
      ? readdirSync(path, { withFileTypes: true })
      : [];
  }

  #read(folder: string): void {
    for (const entry of this.#entries(folder)) {
      const path = `${folder}/${entry.name}`;
      if (entry.isDirectory()) this.#read(path);
      else if (entry.isFile() && path.endsWith(draftSuffix)) this.#drafts.add(path);
      else this.#found.push(path);
      if (!entry.isFile() || !path.endsWith(".yaml")) continue;
      // git may check files out with other line endings.
      const text = readFileSync(join(this.#root, path), "utf8").replaceAll("\r\n", "\n");
      if (text.startsWith(this.#header(path))) this.earlier.set(path, text.slice(this.#header(path).length));
    }
  }

  /** A controller takes a folder without manifests for an app without objects, and prunes them all. */
  #requireNoRemains(paths: readonly string[]): void {
    const clustersOf = (files: Iterable<string>): ReadonlySet<unknown> =>
      new Set([...files].map((path) => path.split("/")[0]));
    const [before, after] = [clustersOf(this.earlier.keys()), clustersOf(paths)];
    const isDropped = (cluster: unknown): boolean => before.has(cluster) && !after.has(cluster);
    const remains = this.#found.find((path) => !this.earlier.has(path) && isDropped(path.split("/")[0]));
    if (remains === undefined) return;
    throw new KeelsonError(
      "KEELSON_INVALID_INPUT",
      `Cannot export to "${this.#root}": "${remains}" would stay in the folder of a cluster that has no apps any more, and the controller could then prune its apps`,
      { fix: "Move or delete that file" },
    );
  }

  /** A symbolic link is in the way too, because it may lead out of the folder. */
  #requireFree(file: string): void {
    const parts = file.split("/");
    for (const path of parts.map((_, index) => parts.slice(0, index + 1).join("/"))) {
      const found = lstatSync(join(this.#root, path), { throwIfNoEntry: false });
      if (found === undefined) return;
      if (path !== file && found.isDirectory()) continue;
      throw new KeelsonError(
        "KEELSON_INVALID_INPUT",
        `Cannot export to "${this.#root}": "${path}" is in the way, and no export of stack "${this.#stack}" has written it`,
        { fix: "Move or delete it, or choose another --output" },
      );
    }
  }

  #writeDraft(path: string, text: string | undefined): void {
    if (text === undefined) return;
    const draft = join(this.#root, path + draftSuffix);
    mkdirSync(dirname(draft), { recursive: true });
    if (this.#drafts.has(path + draftSuffix)) rmSync(draft, { force: true });
    writeFileSync(draft, this.#header(path) + text, { flag: "wx" });
  }

  #replace(path: string, isDeleted: boolean): void {
    const file = join(this.#root, path);
    if (isDeleted) rmSync(file);
    else renameSync(file + draftSuffix, file);
  }

  /** Removes drafts, and the folders above them that are empty. */
  #tidy(drafts: readonly string[]): void {
    const folders = new Set<string>();
    for (const draft of drafts) {
      const isFile = lstatSync(join(this.#root, draft), { throwIfNoEntry: false })?.isFile() === true;
      if (isFile) rmSync(join(this.#root, draft));
      for (let folder = posix.dirname(draft); folder !== "."; folder = posix.dirname(folder))
        folders.add(folder);
    }
    // Each folder is listed once, after those within it.
    for (const folder of [...folders].sort((a, b) => b.length - a.length)) {
      const found = lstatSync(join(this.#root, folder), { throwIfNoEntry: false });
      if (found !== undefined && this.#entries(folder).length === 0) rmdirSync(join(this.#root, folder));
    }
  }

  #failure(verb: string, cause: unknown): KeelsonError {
    return new KeelsonError(
      "KEELSON_INVALID_INPUT",
      `Cannot ${verb} the export in "${this.#root}": ${messageOf(cause)}`,
      {
        fix: "Check that --output is a folder, its permissions, and the free disk space",
        cause,
      },
    );
  }
}
