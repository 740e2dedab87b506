// In the package, the bundler preserves this module's URL.
import { extname } from "node:path";
import { fileURLToPath } from "node:url";

/** The folder of keelson's provider plugin. */
export const pluginFolder = fileURLToPath(new URL("../provider/bin", import.meta.url));

/** The program that `readStackStateSync` starts. */
export const stateReader = fileURLToPath(new URL(`state-reader${extname(import.meta.url)}`, import.meta.url));
