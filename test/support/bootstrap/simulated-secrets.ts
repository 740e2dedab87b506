import { parse } from "yaml";
import type { KubeRequest } from "../../../internal/kube/client.ts";

/** The providers of one API server, as the keys themselves or "plain". It writes with the first. */
type Server = readonly string[];

interface Config {
  readonly resources: readonly {
    readonly providers: readonly { readonly secretbox?: { readonly keys: readonly Key[] } }[];
  }[];
}

interface Key {
  readonly name: string;
  readonly secret: string;
}

/** The providers in an EncryptionConfiguration, as `name:secret` or "plain". */
export function providersIn(config: string): Server {
  const { providers = [] } = (parse(config) as Config).resources[0] ?? {};
  return providers.flatMap(
    ({ secretbox }) => secretbox?.keys.map((key) => `${key.name}:${key.secret}`) ?? "plain",
  );
}

/** The Secrets of a simulated control plane: which provider wrote each, and what etcd's members still hold. */
export class SimulatedSecrets {
  /** Every moment at which an API server could not have read a Secret. */
  readonly unreadable = new Set<string>();
  /** The addresses of the members whose database file still holds overwritten values. */
  readonly dirty = new Set<string>();
  /** Secrets that the API server claims to rewrite but does not. */
  readonly stuck = new Set<string>();
  readonly stored = new Map<string, string>();
  readonly #compacted = new Set<string>();
  readonly #servers: () => ReadonlyMap<string, Server>;
  readonly #members: () => readonly string[];

  constructor(servers: () => ReadonlyMap<string, Server>, members: () => readonly string[]) {
    this.#servers = servers;
    this.#members = members;
  }

  /** The names of the providers that the stored Secrets need. */
  get providers(): readonly string[] {
    return [...new Set([...this.stored.values()].map(nameOf))].sort();
  }

  /** Clients use every API server at any moment: each server writes a Secret, and reads all. */
  use(): void {
    const servers = this.#servers();
    for (const [host, [writer = ""]] of servers) {
      const name = `${host}-${nameOf(writer)}`;
      if (!this.stored.has(name)) this.stored.set(name, writer);
    }
    for (const [host, providers] of servers) {
      for (const [name, provider] of this.stored)
        if (!providers.includes(provider)) this.unreadable.add(`${name} on ${host}`);
    }
  }

  /** Answers a request about Secrets, two to a page; undefined for any other request. */
  answer({ path, query }: KubeRequest): object | undefined {
    const [, name] = /\/secrets\/(.+)$/.exec(path) ?? [];
    if (name !== undefined) return this.#rewrite(name);
    if (path !== "/api/v1/secrets") return undefined;
    const from = Number(query?.["continue"] ?? 0);
    const names = [...this.stored.keys()].slice(from, from + 2);
    return {
      metadata: from + 2 < this.stored.size ? { continue: String(from + 2) } : {},
      items: names.map((each) => ({ metadata: { name: each, namespace: "default" } })),
    };
  }

  /** Follows an etcdctl script. Returns its output if it reads Secrets. */
  etcdctl(script: string): string | undefined {
    const [, member = "", verb] =
      /.*ETCDCTL_ENDPOINTS=https:\/\/(\S+):2379\n.* (compact|defrag)/s.exec(script) ?? [];
    if (verb === "compact") this.#compacted.add(member);
    if (verb === "defrag" && this.#compacted.has(member)) this.dirty.delete(member);
    if (!script.includes("/registry/secrets/")) return undefined;
    const [, wanted = "plain"] = /wanted=k8s:enc:secretbox:v1:(\w+):/.exec(script) ?? [];
    return [...this.stored]
      .flatMap(([name, provider]) => (nameOf(provider) === wanted ? [] : name))
      .join("\n");
  }

  #rewrite(name: string): object {
    // The client may reach any server.
    const [writer = ""] = [...this.#servers().values()].at(-1) ?? [];
    if (this.stuck.has(name) || this.stored.get(name) === writer) return {};
    this.stored.set(name, writer);
    this.#compacted.clear();
    for (const member of this.#members()) this.dirty.add(member);
    return {};
  }
}

function nameOf(provider: string): string {
  return provider.split(":")[0] ?? "";
}
