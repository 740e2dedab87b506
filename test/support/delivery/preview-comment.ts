import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { runCommand, succeed } from "../harness/command.ts";
import { stubBinaries } from "../harness/stub-binaries.ts";

const script = join(import.meta.dirname, "../../../cli/templates/preview.sh");

/** The pull request comment that the generated pipelines post if `npm run preview` prints this. */
export async function commentFor(output: string): Promise<string> {
  const { path, remove } = await stubBinaries({ npm: '[ "$KEELSON_PREVIEW" = full ] && cat output' });
  try {
    await writeFile(join(path, "output"), output);
    const env = { PATH: `${path}:${process.env["PATH"] ?? ""}`, TMPDIR: path };
    succeed(await runCommand("bash", ["-c", 'cd "$1" && bash "$0"', script, path], { env }));
    return await readFile(join(path, "preview.md"), "utf8");
  } finally {
    await remove();
  }
}
