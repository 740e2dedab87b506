/** The manifests that repeat the version of package.json, each with the patterns that find it. */
const manifests: Readonly<Record<string, readonly RegExp[]>> = {
  "package-lock.json": [/"version": "(.*)"/],
  "cli/create/package.json": [/"version": "(.*)"/, /"keelson": "(.*)"/],
};

/** Every place that names another version than package.json does, or installs a tag. `files` are the repository's, by path. */
export function findVersionMismatches(files: ReadonlyMap<string, string>): readonly string[] {
  const { version } = JSON.parse(files.get("package.json") ?? "{}") as { readonly version: string };
  const firstIn = (path: string, pattern: RegExp) => ({
    path,
    named: pattern.exec(files.get(path) ?? "")?.[1],
  });
  const places = [
    firstIn("CHANGELOG.md", /^## (\d\S*)/m),
    ...Object.entries(manifests).flatMap(([path, patterns]) => patterns.map((each) => firstIn(path, each))),
  ];
  const mismatches = places
    .filter(({ named }) => named !== version)
    .map(
      ({ path, named }) =>
        `${path}: Cannot name ${named === undefined ? "no version" : `version ${named}`}: package.json has ${version}`,
    );
  const tags = [...files]
    .filter(([path, text]) => path.endsWith(".md") && /\$KEELSON#v\d/.test(text))
    .map(([path]) => `${path}: Cannot install keelson by a tag: a clone may have only the branch main`);
  return [...mismatches, ...tags];
}
