import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type CommandResult, runCommand, succeed } from "../../test/support/harness/command.ts";
import { EngineLab } from "../../test/support/containers/engine-lab.ts";

/** `npm run bench -- drivers`: `npm start` with warm caches, as root with nspawn and as another user with Podman. */
succeed(await runCommand("npm", ["run", "toolchain"]));
const state = mkdtempSync(join(tmpdir(), "keelson-drivers-"));
const lab = new EngineLab("podman");
try {
  await lab.start();
  // This user has not yet verified the cache, bundled the provider or built the image of machines.
  await lab.read("npm run toolchain && sh scripts/with-node.sh stacks/provider/build.ts");
  await lab.read("npm run machines -- create warm one && npm run machines -- destroy one");
  const env = { KEELSON_STATE: state, KEELSON_MACHINE_DRIVER: "nspawn" };
  const nspawn = await measure((command) => runCommand("sh", ["-c", command], { env }));
  const podman = await measure((command) => lab.run(command));
  process.stdout.write(
    `nspawn  ${nspawn.toFixed(0)} s\npodman  ${podman.toFixed(0)} s  (${(podman / nspawn).toFixed(2)} times)\n`,
  );
} finally {
  await lab.close();
  rmSync(state, { recursive: true, force: true });
}

async function measure(run: (command: string) => Promise<CommandResult>): Promise<number> {
  const began = performance.now();
  try {
    succeed(await run("npm start"));
    return (performance.now() - began) / 1000;
  } finally {
    succeed(await run("npm run stop"));
  }
}
