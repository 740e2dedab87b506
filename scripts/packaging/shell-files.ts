import { readdirSync } from "node:fs";
import { join } from "node:path";

/** The folders whose modules load shell files at run time. The constructs' bundles contain theirs. */
const productFolders = ["bootstrap", "cli", "delivery", "fleet", "internal", "platform", "stacks"];

/** Whether a file is part of the product's code. Templates ship as they are, outside dist/. */
export function isProductFile(path: string): boolean {
  const folders = [...productFolders, "constructs"];
  return folders.some((folder) => path.startsWith(`${folder}/`)) && !path.startsWith("cli/templates/");
}

/** The paths of the `.sh` files and Containerfiles that modules read at run time. */
export function productShellFiles(root: string): readonly string[] {
  return productFolders
    .flatMap((folder) =>
      readdirSync(join(root, folder), { recursive: true, encoding: "utf8" }).map((name) =>
        join(folder, name),
      ),
    )
    .filter((path) => /(\.sh|\/Containerfile)$/.test(path) && isProductFile(path));
}
