import type { IConstruct } from "constructs";
import { addExceptions, type FindingText, findAt } from "./exceptions.ts";
import type { Exception, Finding, FindingCode } from "./finding.ts";
import { leavesOf } from "../values/json.ts";

/** A default that keelson applied because the property was not set. */
export interface FilledDefault {
  readonly constructPath: string;
  /** The property or manifest field that received the default, such as `deployment.spec.replicas`. */
  readonly fieldPath: string;
  readonly value: unknown;
  /** The reason for the default. */
  readonly why: string;
}

/** Collects a construct's findings and applied defaults while it is built. */
export class Draft {
  readonly construct: IConstruct;
  readonly #findings: Finding[] = [];
  readonly #defaults: FilledDefault[] = [];
  readonly #overridden: string[] = [];

  constructor(construct: IConstruct, exceptions: readonly Exception[] = []) {
    this.construct = construct;
    addExceptions(construct, exceptions);
  }

  /** Records a finding, marked as suppressed if an exception covers it. */
  report(code: FindingCode, fieldPath: string, flaw: FindingText): void {
    this.#findings.push(findAt(this.construct, code, fieldPath, flaw));
  }

  /** Returns the given value, or else the default. Each leaf of an applied default is recorded for `explain()`. */
  withDefault<T>(fieldPath: string, given: T | undefined, standard: T, why: string): T {
    if (given !== undefined) return given;
    for (const [path, value] of leavesOf(standard)) {
      this.#defaults.push({
        constructPath: this.construct.node.path,
        fieldPath: [fieldPath, ...path].join("."),
        value,
        why,
      });
    }
    return standard;
  }

  /** Hides the defaults at, above and below a path that a patch overrides. */
  override(fieldPath: string): void {
    this.#overridden.push(fieldPath);
  }

  get findings(): readonly Finding[] {
    return this.#findings;
  }

  get defaults(): readonly FilledDefault[] {
    return this.#defaults.filter(
      ({ fieldPath }) => !this.#overridden.some((path) => areNested(path, fieldPath)),
    );
  }

  /** True if the construct cannot be rendered. */
  get hasErrors(): boolean {
    return this.#findings.some(({ severity, excuse }) => severity === "error" && excuse === undefined);
  }
}

function areNested(one: string, other: string): boolean {
  return `${one}.`.startsWith(`${other}.`) || `${other}.`.startsWith(`${one}.`);
}
