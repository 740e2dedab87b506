import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { withTemporaryFolder } from "../../internal/toolchain/with-temporary-folder.ts";

/** Passes a secret to the Pulumi program in a temporary file with mode 0600, and deletes the file afterwards. */
export async function withSecretFile<Result>(
  content: string,
  work: (path: string) => Promise<Result>,
): Promise<Result> {
  return await withTemporaryFolder("secret", async (folder) => {
    const path = join(folder, "secret");
    await writeFile(path, content, { mode: 0o600 });
    return await work(path);
  });
}
