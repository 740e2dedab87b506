import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { mkdir, mkdtemp, readFile, realpath, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import manifest from "../../../package.json" with { type: "json" };

const root = join(import.meta.dirname, "../../..");

/** The npm package of each manager, and its command. */
const managers = {
  "npm 11": ["npm@11.19.1", "npm"],
  "pnpm 10": ["pnpm@10.34.11", "pnpm"],
  "pnpm 12": ["pnpm@12.31.0", "pnpm"],
  "Yarn 1": ["yarn@1.22.22", "yarn"],
  "Yarn 4": ["@yarnpkg/cli-dist@4.19.0", "yarn"],
} as const;

describe("Adding keelson to a project", function () {
  this.timeout(900_000);
  let folder: string;
  let env: NodeJS.ProcessEnv = process.env;
  const sources = { "a tarball": "", "a git URL": "" };

  before(async () => {
    folder = await realpath(await mkdtemp(join(tmpdir(), "keelson-managers-")));
    const registry = await sh(root, "npm config get registry");
    env = environment(folder, registry);
    await writeFile(join(folder, ".yarnrc"), `registry "${registry}"\ndisable-self-update-check true\n`);
    const clone = join(folder, "keelson.git");
    await mkdir(clone);
    await sh(
      root,
      'git ls-files -co --exclude-standard | tar -c --ignore-failed-read -T - | tar -x -C "$1"',
      clone,
    );
    await sh(
      clone,
      "git init && git add --all && git -c user.name=test -c user.email=test@localhost commit -qm All",
    );
    // The clone has no dependencies yet.
    await sh(clone, "npm pack --silent && tar -xzf keelson-*.tgz -C ..");
    sources["a tarball"] = `file:${clone}/keelson-${manifest.version}.tgz`;
    sources["a git URL"] = `git+file://${clone}#${await sh(clone, "git rev-parse HEAD")}`;
  });

  after(() => rm(folder, { recursive: true, force: true }));

  for (const [name, [tool, command]] of Object.entries(managers)) {
    for (const source of ["a tarball", "a git URL"] as const) {
      it(`installs the same working files with ${name} from ${source}`, async () => {
        // Yarn 4 needs a host in every git URL, and git ignores that of a file URL.
        const host = name === "Yarn 4" ? "127.0.0.1" : "";
        const home = await project(sources[source].replace("git+file://", `$&${host}`));
        if (command === "pnpm" && source === "a git URL")
          await writeFile(
            join(home, "pnpm-workspace.yaml"),
            `allowBuilds:\n  "keelson@${sources[source]}": true\n`,
          );
        const tools = join(folder, name.replace(" ", "-"));
        await sh(folder, 'npm install --prefix "$1" "$2"', tools, tool);

        await sh(home, 'PATH="$1/node_modules/.bin:$PATH" "$2" install', tools, command);

        await sh(home, "diff -rq node_modules/keelson/dist ../package/dist");
        await sh(home, "test -x node_modules/keelson/dist/stacks/provider/bin/pulumi-resource-keelson");
        assert.equal(await sh(home, "node_modules/.bin/keelson --version"), manifest.version);
        await sh(home, 'cp "$1/examples/cdk8s-app/main.cjs" . && node main.cjs', root);
        assert.match(await readFile(join(home, "dist/shop.k8s.yaml"), "utf8"), /kind: Deployment/);
      });
    }
  }

  async function project(keelson: string): Promise<string> {
    const home = await mkdtemp(join(folder, "project-"));
    const { cdk8s, constructs } = manifest.devDependencies;
    const description = { name: "shop", private: true, dependencies: { keelson, cdk8s, constructs } };
    await writeFile(join(home, "package.json"), JSON.stringify(description));
    await writeFile(
      join(home, ".yarnrc.yml"),
      `nodeLinker: node-modules\napprovedGitRepositories: ["file://127.0.0.1${folder}/keelson.git"]\n`,
    );
    return home;
  }

  async function sh(cwd: string, script: string, ...args: readonly string[]): Promise<string> {
    try {
      return (await promisify(execFile)("sh", ["-ec", script, "sh", ...args], { cwd, env })).stdout.trim();
    } catch (error) {
      const { stdout, stderr } = error as { stdout: string; stderr: string };
      assert.fail(`${script} ${args.join(" ")}\n${stdout}\n${stderr}`);
    }
  }
});

/** Keeps the managers' caches in `folder`, and their requests at npm's registry. */
function environment(folder: string, registry: string): NodeJS.ProcessEnv {
  // A user's shell lacks what `npm run` has set for this process.
  const own = Object.entries(process.env).filter(([name]) => !/^(npm_|INIT_CWD$|CI$)/.test(name));
  return {
    ...Object.fromEntries(own),
    XDG_CACHE_HOME: join(folder, "cache"),
    XDG_DATA_HOME: join(folder, "data"),
    XDG_STATE_HOME: join(folder, "state"),
    npm_config_registry: registry,
    npm_config_audit: "false",
    npm_config_prefer_offline: "true",
    // Yarn 1 compiles the optional add-ons of ssh2, for which node-gyp would download Node's headers.
    npm_config_nodedir: folder,
    YARN_NPM_REGISTRY_SERVER: registry,
    YARN_ENABLE_TELEMETRY: "false",
    YARN_ENABLE_IMMUTABLE_INSTALLS: "false",
  };
}
