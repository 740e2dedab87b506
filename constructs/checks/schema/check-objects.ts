import type { IConstruct } from "constructs";
import { minors } from "../../kubernetes/schema.ts";
import { type Catalogue, catalogueOf, type KindSchema, lifecycleOf } from "../../core/catalogue/catalogue.ts";
import { podTemplatesType } from "../../core/catalogue/operator-kinds.ts";
import type { CustomKind } from "./read-crd.ts";
import { suggest } from "../../values/suggest.ts";
import type { Problem } from "./problem.ts";
import { validate } from "./validate.ts";
import { customKinds, wellKnownKind } from "./crd-registry.ts";
import { findAt, type FindingText } from "../../core/exceptions.ts";
import type { Finding, FindingCode } from "../../core/finding.ts";
import { profileOf } from "../../core/profile.ts";
import type { Rendered } from "../../core/rendered.ts";
import { isThirdParty } from "../../core/third-party.ts";

/** Validates objects against the schemas of the cluster's Kubernetes version and the known CRDs. */
export function findInObjects(scope: IConstruct, rendered: readonly Rendered[]): readonly Finding[] {
  const definitions = rendered.filter(({ json }) => json["kind"] === "CustomResourceDefinition");
  const custom = customKinds(
    scope,
    definitions.map(({ json }) => json),
  );
  return rendered.flatMap((each) => new ObjectCheck(each, custom).findings());
}

class ObjectCheck {
  readonly #rendered: Rendered;
  readonly #custom: ReadonlyMap<string, CustomKind>;
  readonly #catalogue: Catalogue;
  readonly #api: readonly [apiVersion: string, kind: string];

  constructor(rendered: Rendered, custom: ReadonlyMap<string, CustomKind>) {
    this.#rendered = rendered;
    this.#custom = custom;
    this.#catalogue = catalogueOf(profileOf(rendered.object).kubernetes);
    this.#api = [String(rendered.json["apiVersion"]), String(rendered.json["kind"])];
  }

  findings(): readonly Finding[] {
    const own = this.#catalogue.find(...this.#api);
    // The built-in CRDs are parsed only if the app has a custom resource.
    const custom = own ? undefined : (this.#custom.get(this.#name) ?? wellKnownKind(...this.#api));
    const schema = own ?? (custom?.served === true ? custom : undefined);
    if (schema === undefined) return [this.#findUnknown(), ...this.#findInPodTemplates()];
    // Charts write "" for a value that is not set, and the API server replaces it with the default in most fields.
    const allowsEmpty = own !== undefined && isThirdParty(this.#rendered.object);
    const problems = validate(this.#rendered.json, schema.type)
      .filter(({ isEmptyEnum = false }) => !(isEmptyEnum && allowsEmpty))
      .map((problem) =>
        this.#find(
          problem.code,
          problem.path,
          own ? this.#withOtherMinors(this.#withoutSecret(problem)) : problem,
        ),
      );
    return [...problems, ...this.#findDeprecations(own, custom)];
  }

  get #name(): string {
    return this.#api.join(" ");
  }

  #find(code: FindingCode, fieldPath: string, flaw: FindingText): Finding {
    return findAt(this.#rendered.object, code, fieldPath, flaw);
  }

  #findInPodTemplates(): readonly Finding[] {
    const { json } = this.#rendered;
    const type = podTemplatesType(json, this.#catalogue);
    const problems = type === undefined ? [] : validate(json, type);
    return problems.map((problem) => this.#find(problem.code, problem.path, problem));
  }

  // Messages quote the invalid value, and they end up in logs.
  #withoutSecret(problem: Problem): Problem {
    const [field] = /^(data|stringData)(?=\.|$)/.exec(problem.path) ?? [];
    if (this.#name !== "v1 Secret" || field === undefined) return problem;
    if (field === problem.path)
      return { ...problem, message: "expected an object", fix: "Use keys with values" };
    return field === "data"
      ? {
          ...problem,
          message: "the value is not base64",
          fix: "Encode the value as base64, or use stringData in a Secret",
        }
      : { ...problem, message: "the value is not a string", fix: "Put the value in quotes" };
  }

  // A field that another Kubernetes version has is not a typo, so the message names that version.
  #withOtherMinors(problem: Problem): FindingText {
    if (problem.code !== "unknown-field") return problem;
    const knowing = minors.filter((minor) => {
      const type = catalogueOf(minor).find(...this.#api)?.type;
      return type && !validate(this.#rendered.json, type).some(({ path }) => path === problem.path);
    });
    if (knowing.length === 0) return problem;
    return {
      message: `this field does not exist in Kubernetes ${this.#catalogue.minor}, only in ${knowing.join(" and ")}`,
      fix: "Remove the field, or use a cluster with that Kubernetes version and set the version in the cluster's `profile` property (or useProfile)",
    };
  }

  #findUnknown(): Finding {
    const [apiVersion, kind] = this.#api;
    const minor = this.#catalogue.minor;
    if (kind.endsWith("List") && Array.isArray(this.#rendered.json["items"])) {
      return this.#find("unknown-kind", "kind", {
        message: `a ${kind} is not an object that can be applied, and cdk8s does not unpack its items`,
        fix: "Read the file with Manifests, or the chart with HelmChart, from keelson/constructs",
      });
    }
    const lifecycle = lifecycleOf(apiVersion, kind);
    if (lifecycle && lifecycle.removed <= minorNumber(minor)) {
      const message = `${this.#name} was removed in Kubernetes 1.${lifecycle.removed}`;
      const fix = lifecycle.replacement
        ? `Use ${lifecycle.replacement}`
        : "Remove the object. See https://kubernetes.io/docs/reference/using-api/deprecation-guide/ for alternatives";
      return this.#find("removed-api", "apiVersion", { message, fix });
    }
    const known = [...this.#catalogue.kinds, ...this.#custom.keys()];
    const group = groupOf(apiVersion);
    if (known.some((name) => groupOf(name) === group)) {
      const message = `Kubernetes ${minor} does not serve ${this.#name}`;
      return this.#find("unknown-kind", "kind", {
        message,
        fix: suggest(this.#name, likeliestKinds(known, group, kind)),
      });
    }
    return this.#find("unchecked-kind", "kind", {
      message: `no CRD is registered for ${this.#name}, so its fields are not validated`,
      fix: "Pass the CRD to registerCrds, or add it to the app",
    });
  }

  #findDeprecations(own: KindSchema | undefined, custom: CustomKind | undefined): readonly Finding[] {
    const [apiVersion, kind] = this.#api;
    if (own === undefined) {
      const message = custom?.deprecation;
      const fix = "Use a version of the CRD that is not deprecated";
      return message === undefined ? [] : [this.#find("deprecated-api", "apiVersion", { message, fix })];
    }
    const lifecycle = lifecycleOf(apiVersion, kind);
    if (lifecycle && lifecycle.deprecated <= minorNumber(this.#catalogue.minor)) {
      const end = lifecycle.removed === Infinity ? "" : `, and will be removed in 1.${lifecycle.removed}`;
      const message = `${this.#name} has been deprecated since Kubernetes 1.${lifecycle.deprecated}${end}`;
      const fix = lifecycle.replacement
        ? `Use ${lifecycle.replacement}`
        : "Plan to remove the object, because the API has no direct replacement";
      return [this.#find("deprecated-api", "apiVersion", { message, fix })];
    }
    if (!/v\d+(alpha|beta)\d+$/.test(apiVersion)) return [];
    const message = `${apiVersion} is an alpha or beta API, which clusters do not serve by default`;
    const fix =
      "Enable it with the API server's --runtime-config flag, then suppress this finding with the construct's `allow` property";
    return [this.#find("preview-api", "apiVersion", { message, fix })];
  }
}

function groupOf(api: string): string {
  const [version = ""] = api.split(" ");
  return version.includes("/") ? version.slice(0, version.indexOf("/")) : "";
}

function minorNumber(minor: string): number {
  return Number(minor.split(".")[1]);
}

// Prefer the same kind in another API version, then other kinds of the same group.
function likeliestKinds(known: readonly string[], group: string, kind: string): readonly string[] {
  const sameKind = known.filter((name) => name.endsWith(` ${kind}`));
  return sameKind.length > 0 ? sameKind : known.filter((name) => groupOf(name) === group);
}
