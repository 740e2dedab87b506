import { emptyLock, serializeLock } from "../../fleet/lock/lock.ts";
import manifest from "../../package.json" with { type: "json" };
import { yamlText } from "../../internal/validation/yaml-text.ts";
import { hasBackups, type pipelines, type templates } from "./options.ts";
import { pipelineFiles } from "./pipeline.ts";
import { type ProjectFile, readTemplate } from "./template.ts";

export interface Choices {
  readonly name: string;
  readonly template: keyof typeof templates;
  readonly controlPlane: readonly string[];
  readonly workers: readonly string[];
  readonly ci: (typeof pipelines)[number];
  readonly policy: boolean;
  /** The npm specifier of keelson for the project's package.json. */
  readonly source: string;
  /** Whether keelson may be installed in a parent folder. @default false */
  readonly isInWorkspace?: boolean;
}

/** The contents of a project's files, by relative path. */
export function projectFiles(choices: Choices): ReadonlyMap<string, string> {
  const { template, controlPlane, workers, ci } = choices;
  const isPulumi = template !== "constructs";
  const program = readTemplate(`${template}.ts`)
    .replace(/(?:( +)cp\d: .*\n)+/, hosts("cp", controlPlane))
    .replace(/(?:( +)w\d: .*\n)+/, hosts("w", workers));
  return new Map([
    ["package.json", packageFile(choices, isPulumi)],
    // npm 12 refuses git dependencies by default.
    ...(choices.source.startsWith("git") ? [[".npmrc", "allow-git=all\n"] as const] : []),
    ["tsconfig.json", readTemplate("tsconfig.project.json")],
    [".gitignore", "node_modules/\ndist/\n*kubeconfig\n"],
    [isPulumi ? "index.ts" : "main.ts", program],
    ...appFiles(template),
    ...(isPulumi ? stackFiles(choices) : []),
    ...(ci === "none" ? [] : pipelineFiles(ci, template)),
  ]);
}

function appFiles(template: Choices["template"]): readonly ProjectFile[] {
  const app = template === "local" || template === "servers" ? `shop.${template}.ts` : "shop.ts";
  const test = readTemplate(template === "servers" ? "shop.servers.test.ts" : "shop.test.ts");
  return [
    ["shop.ts", readTemplate(app)],
    ["shop.test.ts", test.replace(app, "shop.ts")],
  ];
}

function stackFiles({ name, template, policy, isInWorkspace = false }: Choices): readonly ProjectFile[] {
  const own = Object.entries(settings[template] ?? {}).map(
    ([key, value]) => [`${name}:${key}`, value] as const,
  );
  const note =
    '# Configuration of the "dev" stack. Add values with `pulumi config set`, and secrets with --secret.\n';
  return [
    [
      "Pulumi.yaml",
      pulumiFile(name, isInWorkspace ? "plugin" : "node_modules/keelson/dist/stacks/provider/bin"),
    ],
    ...(isInWorkspace
      ? [["plugin/pulumi-resource-keelson", readTemplate("pulumi-resource-keelson")] as const]
      : []),
    ...(own.length > 0
      ? [["Pulumi.dev.yaml", note + yamlText({ config: Object.fromEntries(own) })] as const]
      : []),
    ...(template === "fleet" ? [["fleet.lock.json", serializeLock(emptyLock)] as const] : []),
    ...(policy ? policyFiles : []),
  ];
}

const settings: Partial<Record<Choices["template"], object>> = {
  local: { workers: 1 },
  metal: { sshUser: "root" },
  servers: { sshUser: "root" },
  ha: { sshUser: "root" },
  cloud: { size: "cx23", workers: 2 },
  fleet: { soakSeconds: 30 },
};

const policyFiles: readonly ProjectFile[] = [
  ["policy/PulumiPolicy.yaml", "runtime: nodejs\n"],
  [
    "policy/package.json",
    '{ "name": "policy", "version": "1.0.0", "private": true, "type": "module", "main": "index.js" }\n',
  ],
  // Pulumi would compile TypeScript here with a compiler that does not support ES modules.
  ["policy/index.js", readTemplate("policy.ts")],
];

/** The npm scripts of the project. */
function scriptsOf({ template, policy }: Choices): Readonly<Record<string, string>> {
  if (template === "constructs") return { render: "node main.ts" };
  const pack = policy ? " --policy-pack policy" : "";
  if (template === "fleet") {
    const checked = policy ? `pulumi preview${pack} && ` : "";
    return {
      preview: `${checked}keelson fleet preview`,
      up: `${checked}keelson fleet up`,
      drift: "keelson fleet drift",
    };
  }
  return {
    preview: `pulumi preview${pack}`,
    up: `pulumi up${pack}`,
    drift: "pulumi preview --refresh --expect-no-changes && keelson fleet drift",
    ...(hasBackups(template) && { "verify-backups": "keelson snapshot verify" }),
  };
}

function hosts(prefix: string, addresses: readonly string[]) {
  return (_: string, indent: string): string =>
    addresses
      .map(
        (address, index) =>
          `${indent}${prefix}${String(index + 1)}: { address: ${JSON.stringify(address)} },\n`,
      )
      .join("");
}

function packageFile(choices: Choices, isPulumi: boolean): string {
  const { name, source, template, policy } = choices;
  const { "@pulumi/pulumi": pulumi, "@pulumi/kubernetes": kubernetes } = manifest.peerDependencies;
  const { cdk8s, constructs } = manifest.peerDependencies;
  const { typescript, "@types/node": node } = manifest.devDependencies;
  const content = {
    name,
    private: true,
    type: "module",
    scripts: { test: "node --test", types: "tsc", ...scriptsOf(choices) },
    dependencies: {
      ...(isPulumi && { "@pulumi/kubernetes": kubernetes, "@pulumi/pulumi": pulumi }),
      ...(template === "cloud" && { "@pulumi/hcloud": manifest.peerDependencies["@pulumi/hcloud"] }),
      ...(policy && { "@pulumi/policy": manifest.peerDependencies["@pulumi/policy"] }),
      cdk8s,
      constructs,
      keelson: source,
    },
    devDependencies: { "@types/node": node, typescript },
  };
  return `${JSON.stringify(content, undefined, 2)}\n`;
}

function pulumiFile(name: string, plugin: string): string {
  return `${yamlText({ name }).trimEnd()}
description: Kubernetes clusters and their apps
runtime:
  name: nodejs
  options:
    # Node.js runs TypeScript natively.
    typescript: false
    # Shortens the start of the program.
    nodeargs: --import=keelson/preload
main: index.ts
config:
  # keelson applies each app itself, waits until it is ready, and fails if a cluster is unreachable.
  keelson:defaults: recommended
plugins:
  providers:
    - name: keelson
      path: ${plugin}
`;
}
