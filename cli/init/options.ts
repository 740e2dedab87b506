import { Option, type Command } from "commander";

/** What a project makes. */
export const templates = {
  local: "a cluster of machines of this computer (Linux, as root)",
  metal: "a cluster of your own hosts, over SSH",
  ha: "the same with three control planes and backups, so that any host may fail",
  cloud: "a cluster of machines of Hetzner Cloud",
  fleet: "an app on clusters that you have, released in waves",
  constructs: "manifests for any cluster; no Pulumi",
} as const;

export const pipelines = ["github", "gitlab", "none"] as const;

export interface InitArguments {
  /** The project's folder; made if it is not there. */
  readonly folder: string;
  /** @default - asked for */
  readonly template?: keyof typeof templates;
  /** Addresses of control-plane hosts and of workers, for "metal" and "ha". @default - asked for */
  readonly controlPlane?: readonly string[];
  readonly workers?: readonly string[];
  readonly ci: (typeof pipelines)[number];
  /** Whether the project gets a policy pack. */
  readonly policy: boolean;
  /** Whether nothing is asked. */
  readonly yes: boolean;
}

export function addInit(parent: Command, run: (args: InitArguments) => Promise<void>): void {
  const addresses = (value: string): readonly string[] => value.split(",").map((address) => address.trim());
  parent
    .command("init")
    .description("begin a project: a program, its test, and what Pulumi needs; overwrites nothing")
    .argument("[folder]", "where it goes", ".")
    .addOption(new Option("-t, --template <name>", "what the project makes").choices(Object.keys(templates)))
    .option("--control-plane <addresses>", "one, three or five hosts, with commas between", addresses)
    .option("--workers <addresses>", "hosts for apps, with commas between", addresses)
    .addOption(new Option("--ci <name>", "a pipeline, too").choices(pipelines).default("none"))
    .option("--policy", "a policy pack, too, for objects that do not come from constructs", false)
    .option("-y, --yes", "ask nothing", false)
    .action((folder: string, values: Omit<InitArguments, "folder">) => run({ folder, ...values }));
}
