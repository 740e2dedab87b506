import { posix } from "node:path";

/** Broken relative links and anchors in Markdown pages. `exists` tells whether a path is in the repository. */
export function findDeadLinks(
  pages: ReadonlyMap<string, string>,
  exists: (path: string) => boolean,
): readonly string[] {
  return [...pages].flatMap(([page, text]) =>
    linksOf(text)
      .filter((link) => !isAlive(page, link, pages, exists))
      .map((link) => `${page}: Cannot follow the link "${link}": nothing is there`),
  );
}

/** Pages that their folder's index does not link to, and that readers would not find. */
export function findOrphans(pages: ReadonlyMap<string, string>, index: string): readonly string[] {
  const folder = posix.dirname(index);
  const linked = new Set(
    linksOf(pages.get(index) ?? "").map((link) => posix.join(folder, link.replace(/#.*/, ""))),
  );
  return [...pages.keys()]
    .filter((page) => posix.dirname(page) === folder && page !== index && !linked.has(page))
    .map((page) => `${index}: Cannot lead to ${page}: it has no link to it`);
}

/**
 * Paths such as `stacks/guard/` that the pages about the repository name, but that it lacks. Other pages name paths in users'
 * projects, and a single folder such as `logs/` may be anywhere.
 */
export function findDeadPaths(
  pages: ReadonlyMap<string, string>,
  exists: (path: string) => boolean,
): readonly string[] {
  return [...pages]
    .filter(([page]) => /^docs\/(development|decisions)\//.test(page))
    .flatMap(([page, text]) =>
      [...withoutCodeBlocks(text).matchAll(/`((?:\w[\w-]*\/)+[\w.-]+(?:\/|\.ts|\.sh))`/g)]
        .map(([, path = ""]) => path)
        .filter((path) => !exists(path))
        .map((path) => `${page}: Cannot name the path "${path}": nothing is there`),
    );
}

/** A page with its code blocks blanked, so that the other lines keep their numbers. */
export function withoutCodeBlocks(text: string): string {
  return text.replaceAll(/^ *(```|~~~)[\s\S]*?^ *\1/gm, (block) => block.replaceAll(/.+/g, ""));
}

function linksOf(text: string): readonly string[] {
  const prose = withoutCodeBlocks(text).replaceAll(/`[^`\n]*`/g, "");
  const inline = [...prose.matchAll(/\]\(\s*<?([^)\s>]+)>?(?:\s+"[^"]*")?\s*\)/g)];
  const references = [...prose.matchAll(/^\[[^\]]+\]:\s*(\S+)/gm)];
  return [...inline, ...references]
    .map((match) => match[1] ?? "")
    .filter((link) => !/^[a-z][a-z0-9+.-]*:/i.test(link));
}

function isAlive(
  page: string,
  link: string,
  pages: ReadonlyMap<string, string>,
  exists: (path: string) => boolean,
): boolean {
  const [file = "", anchor] = link.split("#", 2);
  const target = file === "" ? page : posix.join(posix.dirname(page), decodeURIComponent(file));
  const text = pages.get(target);
  if (text === undefined) return exists(target.replace(/\/$/, ""));
  return anchor === undefined || headingAnchors(text).has(anchor);
}

function headingAnchors(text: string): ReadonlySet<string> {
  const titles = [...text.matchAll(/^#{1,6}\s+(.+?)\s*$/gm)].map((match) => match[1] ?? "");
  const anchors = Map.groupBy(titles, (title) =>
    title
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N}\s_-]/gu, "")
      .replaceAll(/\s/g, "-"),
  );
  return new Set(
    [...anchors].flatMap(([anchor, same]) =>
      same.map((_, index) => (index === 0 ? anchor : `${anchor}-${index}`)),
    ),
  );
}
