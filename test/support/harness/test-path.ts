/**
 * Rewrites the PATH that a host script sets for itself. The script then finds the stubs and the tools of the test's PATH,
 * and not whatever else this computer has installed.
 */
export function withTestPath(script: string): string {
  return script.replaceAll(/(?<=\bexport .*\bPATH="?)[^\s";]+/g, (folders) => {
    const own = folders
      .split(":")
      .filter((folder) => !/^(\/usr(\/local)?)?\/sbin$|^(\/usr)?\/bin$/.test(folder));
    return [...own, ...(own.includes("$PATH") ? [] : ["$PATH"])].join(":");
  });
}
