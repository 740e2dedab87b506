// Pulumi deletes resources at the end of a run, unless one is replaced with `deleteBeforeReplace`. To delete a machine in
// the middle of a run, a new machine therefore takes over its URN through an alias, and replaces it. The engine first
// deletes what would be replaced with the old machine, in reverse order: its load balancer members, then its node.
import { randomBytes } from "node:crypto";
import * as pulumi from "@pulumi/pulumi";
import type { HostGroup } from "../components/hosts/machines.ts";
import { readStackStateSync } from "../pulumi-internals/stack-state-sync.ts";
import { unfinishedKey } from "../provider/core/state.ts";
import { promiseOf } from "../pulumi-internals/promise-of.ts";
import { machineNumber } from "../state/pool-counts.ts";
import type { SshKey } from "./resources.ts";
import { planSuccessions, type Succession } from "./surge-plan.ts";

/**
 * The machines of a group that this run creates only after it has deleted old ones. Old machines are found in the state
 * by their Pulumi type, so the plan is made when the first machine is declared and shows that type.
 */
export class Successions {
  readonly #group: HostGroup;
  readonly #hosts: readonly string[];
  readonly #maxSurge: number | undefined;
  readonly #run = randomBytes(6).toString("hex");
  #plan: readonly Succession[] | undefined;

  constructor(group: HostGroup, hosts: readonly string[], maxSurge: number | undefined) {
    this.#group = group;
    this.#hosts = hosts;
    this.#maxSurge = maxSurge;
  }

  /** Whether the machine of a host replaces an old one. Valid once that machine is declared. */
  isLate(host: string): boolean {
    return this.#plan?.some(({ name }) => name === host) === true;
  }

  /** The `run` of a host's key. It resolves after the machine, which is declared right after its key. */
  runOf(host: string): Promise<string | undefined> {
    return Promise.resolve().then(() => (this.isLate(host) ? this.#run : undefined));
  }

  /** The options with which a host's machine replaces an old one. Undefined if it is simply created or kept. */
  takeOver(
    host: string,
    key: SshKey,
    { type, name, opts }: pulumi.ResourceTransformationArgs,
  ): pulumi.CustomResourceOptions | undefined {
    const { cluster, serving } = this.#group;
    this.#plan ??= this.#planFor(type);
    const succession = this.#plan.find((each) => each.name === host);
    if (succession === undefined) return undefined;
    // A run with --target that skips the pool would only rename the old machine. It skips the key too.
    const old = promiseOf(key.run).then((seen) =>
      seen === this.#run ? `${cluster}-${succession.replaces}` : name,
    );
    const dependsOn = serving.then((byHost) => succession.after.flatMap((each) => byHost[each] ?? []));
    const replacing: pulumi.CustomResourceOptions = {
      aliases: [{ name: old }],
      dependsOn,
      deleteBeforeReplace: true,
      // The user data always differs, because it has the host key.
      replaceOnChanges: ["*"],
    };
    // An ignored property would keep the old machine's value, such as its image or host key.
    return { ...pulumi.mergeOptions(opts, replacing), ignoreChanges: [] };
  }

  #planFor(machineType: string): readonly Succession[] {
    if (this.#maxSurge === undefined) return [];
    const prefix = `${this.#group.cluster}-`;
    const state = readStackStateSync();
    const joined = state.flatMap(({ type, name, outputs }) =>
      type === "keelson:index:WorkerNode" && !(unfinishedKey in outputs) ? name : [],
    );
    const existing = state.flatMap(({ type, name }) => {
      const number = type === machineType ? machineNumber(prefix + this.#group.name, name) : undefined;
      return number === undefined
        ? []
        : [{ name: name.slice(prefix.length), number, hasJoined: joined.includes(name) }];
    });
    return planSuccessions(this.#hosts, existing, this.#maxSurge);
  }
}
