import { randomUUID } from "node:crypto";
import { type Answer, Refusal, type Values } from "./json-server.ts";
import type { Item } from "./neutron-rules.ts";

const domain = { id: "default", name: "Default" };
const roles = ["member", "reader", "load-balancer_member"].map((name) => ({ id: name, name }));

/** Keystone, with one user in one project. */
export class OpenstackIdentity {
  /** The user's application credentials. */
  readonly credentials = new Map<string, Item>();
  /** Whether the last login used a restricted application credential. */
  #isRestricted = false;

  /** `url` is the root of all services. */
  answer(method: string, [first, , kind, id = ""]: readonly string[], body: Values, url: string): Answer {
    if (first === "auth") {
      if (method === "POST") this.#logIn((body["auth"] as Values)["identity"] as Values);
      return [method === "POST" ? 201 : 200, { token: tokenFor(url) }, { "x-subject-token": "test" }];
    }
    if (kind === "access_rules") return method === "DELETE" ? [204] : [200, { access_rules: [] }];
    if (method !== "GET" && this.#isRestricted)
      throw keystoneError(
        403,
        "Using method 'application_credential' is not allowed for managing additional application credentials.",
      );
    if (method === "POST")
      return [201, { application_credential: this.create(body["application_credential"] as Values) }];
    const found = this.credentials.get(id);
    if (found === undefined) throw keystoneError(404, `Could not find Application Credential: ${id}.`);
    if (method === "GET") return [200, { application_credential: { ...found, secret: undefined } }];
    this.credentials.delete(id);
    return [204];
  }

  create(given: Values): Item {
    if ([...this.credentials.values()].some(({ name }) => name === given["name"]))
      throw keystoneError(409, `Duplicate entry found with name ${String(given["name"])}.`);
    const wanted = (given["roles"] ?? roles) as readonly { readonly name: string }[];
    const missing = wanted.find(({ name }) => !roles.some((each) => each.name === name));
    if (missing) throw keystoneError(404, `Could not find role: ${missing.name}.`);
    const access_rules = ((given["access_rules"] ?? []) as Values[]).map((rule) => ({
      ...rule,
      id: randomUUID(),
    }));
    const made = {
      ...given,
      roles: wanted,
      access_rules,
      project_id: "p",
      secret: given["secret"] || randomUUID(),
    };
    const item = { ...made, kind: "application_credentials", id: randomUUID() };
    this.credentials.set(item.id, item);
    return item;
  }

  #logIn({ application_credential: given }: Values): void {
    const { id, secret } = (given ?? {}) as Values;
    const found = this.credentials.get(String(id));
    if (found?.["secret"] !== secret) throw unauthorized();
    this.#isRestricted = found !== undefined && found["unrestricted"] !== true;
  }
}

export function unauthorized(): Refusal {
  return keystoneError(401, "The request you have made requires authentication.");
}

function keystoneError(code: number, message: string): Refusal {
  return new Refusal(code, { error: { code, message } });
}

function tokenFor(url: string): object {
  const catalog = ["identity/v3", "compute/v2.1", "image", "network", "load-balancer"].map((path) => ({
    type: path.split("/")[0],
    endpoints: [{ interface: "public", region: "RegionOne", region_id: "RegionOne", url: `${url}/${path}` }],
  }));
  const [user, project] = ["u", "p"].map((id) => ({ id, name: "test", domain }));
  return { catalog, expires_at: "2100-01-01T00:00:00Z", user, project, roles };
}
