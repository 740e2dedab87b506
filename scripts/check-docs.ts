import { existsSync } from "node:fs";
import { join } from "node:path";

import { findForbidden, forbiddenHere } from "./gates/forbidden.ts";
import { findDeadLinks, findDeadPaths, findOrphans } from "./gates/links.ts";
import { repositoryFiles } from "./gates/repository-files.ts";
import { checkSnippets, findSnippets, runSnippets } from "./gates/snippets.ts";
import { findStrayStatus } from "./gates/test-status.ts";
import { findMissingTests } from "./gates/named-tests.ts";
import { findVersionMismatches } from "./gates/versions.ts";
import { findStale } from "./reference/pages.ts";

const readmeLines = 120;
const root = process.cwd();
const files = repositoryFiles(root, /./);
const pages = new Map([...files].filter(([path]) => path.endsWith(".md")));
const readme = pages.get("README.md")?.trimEnd().split("\n").length ?? 0;
const exists = (path: string): boolean => existsSync(join(root, path));
const snippets = [...pages].flatMap(([page, text]) => findSnippets(page, text));
// The programs of earlier releases cannot be corrected.
const current = snippets.filter(({ page }) => !page.startsWith("test/promises/"));

const problems = [
  ...(readme > readmeLines ? [`README.md: Cannot have ${readme} lines: ${readmeLines} is the limit`] : []),
  ...findDeadLinks(pages, exists),
  ...findDeadPaths(pages, exists),
  ...findStrayStatus(pages),
  ...findOrphans(pages, "docs/README.md"),
  ...checkSnippets(root, snippets, current),
  ...runSnippets(current),
  ...findStale(root, pages),
  ...findMissingTests("docs/reference/reliability.md", files),
  ...findVersionMismatches(files),
  ...findForbidden(files, forbiddenHere(root)),
];
for (const problem of problems) process.stderr.write(`${problem}\n`);
process.exitCode = problems.length === 0 ? 0 : 1;
