import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import type { KubeObject } from "../../../internal/kube/model/object.ts";
import { unpackManifests } from "../../../stacks/state/manifests.ts";

/** A resource as the program registered it. */
export interface Registered {
  readonly type: string;
  readonly name: string;
  /** Secrets appear in their wire format. */
  readonly inputs: Readonly<Record<string, unknown>>;
  /** The logical names of its dependencies, without its parent. */
  readonly dependsOn: readonly string[];
  /** The same as URNs, for resources that share a name. */
  readonly dependsOnUrns: readonly string[];
  readonly provider: string;
  /** URN, or empty. */
  readonly deletedWith: string;
  readonly retained: boolean;
  /** Its `ignoreChanges` option. */
  readonly ignored: readonly string[];
  /** Its `customTimeouts` option. A timeout that is not set is empty. */
  readonly timeouts: { readonly create: string; readonly update: string };
}

const consoleWarn = console.warn;
const identityType = "keelson:index:ClusterIdentity";
const hostsType = "keelson:index:ClusterHosts";

/** A deterministic fake of the identity that the provider would generate for a cluster. */
function identityOf(name: string): { readonly clusterId: string; readonly identity: object } {
  const pair = (what: string): object => ({ certificate: what, privateKey: `private ${what} of ${name}` });
  const clusterId = `${name}-0123456789abcdef`;
  const authorities = { ca: pair("ca"), frontProxyCa: pair("front-proxy-ca"), etcdCa: pair("etcd-ca") };
  const serviceAccount = { publicKey: "sa", privateKey: `private sa of ${name}` };
  return { clusterId, identity: { clusterId, ...authorities, serviceAccount } };
}

/** A mock of the Pulumi engine that records registrations and returns the inputs as outputs. */
export class MockedEngine {
  readonly registered: Registered[] = [];
  readonly warnings: string[] = [];
  /** Answers to lookups, by the function's name (`getAmi`). Other lookups get their inputs back. */
  readonly lookups: Record<string, (inputs: Record<string, unknown>) => Record<string, unknown>> = {};

  /** The Kubernetes objects that are Pulumi resources of their own, in the order of their registration. */
  objects(): readonly Registered[] {
    return this.registered.filter(({ type }) => type.startsWith("kubernetes:"));
  }

  /** The Kubernetes objects of either engine. `app` selects those of one `<cluster>/<workload>`. */
  manifests(app?: string): readonly KubeObject[] {
    return this.registered
      .filter(({ name }) => app === undefined || `${name}/`.startsWith(`${app}/`))
      .flatMap(({ type, inputs }): readonly KubeObject[] => {
        if (type.startsWith("kubernetes:")) return [inputs as KubeObject];
        if (type !== "keelson:index:AppliedSet") return [];
        return unpackManifests({
          manifests: String(pulumi.runtime.unwrapRpcSecret(inputs["manifests"])),
          secretValues: pulumi.runtime.unwrapRpcSecret(inputs["secretValues"]) as string[],
        });
      });
  }

  /** The first of those objects that has this kind. */
  manifest(kind: string, app?: string): KubeObject {
    return this.manifests(app).find((each) => each.kind === kind) ?? assert.fail(`no ${kind} is registered`);
  }

  find(name: string): Registered {
    const found = this.registered.find((resource) => resource.name === name);
    assert.ok(
      found,
      `"${name}" must be registered; there are ${this.registered.map((each) => each.name).join(", ")}`,
    );
    return found;
  }

  /** Restores the console. */
  close(): void {
    console.warn = consoleWarn;
  }

  async valueOf<T>(output: pulumi.Output<T>): Promise<T> {
    return await new Promise((resolve) => {
      output.apply((value) => {
        resolve(value);
      });
    });
  }
}

export interface MockedEngineOptions {
  readonly preview?: boolean;
  /** The setting `keelson:defaults`. Only tests of compatibility or the "objects" engine change it. @default "recommended" */
  readonly defaults?: "recommended" | "compatible";
  /** The outputs that components registered in the previous run, by type. @default {} */
  readonly remembered?: Readonly<Record<string, object>>;
  /** The types whose output `name` is their logical name. */
  readonly autoNames?: RegExp;
}

/** Makes Pulumi's SDK talk to a mocked engine until the next call. Close it after the test. */
export async function mockEngine(options: MockedEngineOptions = {}): Promise<MockedEngine> {
  const engine = new MockedEngine();
  const mocks: pulumi.runtime.Mocks = {
    call: ({ token, inputs }) => {
      const given = inputs as Record<string, unknown>;
      return engine.lookups[token.slice(token.lastIndexOf(":") + 1)]?.(given) ?? given;
    },
    newResource: ({ name, type, inputs }) => ({
      id: `${name}-id`,
      state: {
        ...(options.autoNames?.test(type) === true && { name }),
        ...(inputs as Record<string, unknown>),
        ...(type === identityType && identityOf(name)),
        ...(type === hostsType && { pins: { cp1: "the key of cp1", w1: "the key of w1" } }),
        ...options.remembered?.[type],
      },
    }),
  };
  await pulumi.runtime.setMocks(mocks, "project", "stack", options.preview ?? false);
  pulumi.runtime.setConfig("keelson:defaults", options.defaults ?? "recommended");
  const monitor = pulumi.runtime.getMonitor();
  assert.ok(monitor, "the mocked monitor must be there");
  const register = monitor.registerResource.bind(monitor) as (
    request: Request,
    ...rest: unknown[]
  ) => unknown;
  monitor.registerResource = ((request: Request, ...rest: unknown[]) => {
    engine.registered.push(read(request));
    return register(request, ...rest);
  }) as unknown as typeof monitor.registerResource;
  // Without an engine to log to, the SDK writes its warnings here.
  console.warn = (text: string) => {
    engine.warnings.push(text);
  };
  return engine;
}

interface Request {
  getType(): string;
  getName(): string;
  getProvider(): string;
  getDeletedwith(): string;
  getRetainondelete(): boolean | undefined;
  getIgnorechangesList(): string[];
  getSourceposition(): object | undefined;
  getStacktrace(): { getFramesList(): readonly object[] } | undefined;
  getDependenciesList(): string[];
  getParent(): string;
  getCustomtimeouts(): { getCreate(): string; getUpdate(): string } | undefined;
  getObject(): Parameters<typeof pulumi.runtime.deserializeProperties>[0];
}

const nameOf = (urn: string): string => urn.slice(urn.lastIndexOf("::") + 2);

function read(request: Request): Registered {
  return {
    type: request.getType(),
    name: request.getName(),
    inputs: pulumi.runtime.deserializeProperties(request.getObject()),
    dependsOn: request
      .getDependenciesList()
      .filter((urn) => urn !== request.getParent())
      .map(nameOf),
    dependsOnUrns: request.getDependenciesList(),
    provider: request.getProvider(),
    deletedWith: request.getDeletedwith(),
    retained: request.getRetainondelete() === true,
    ignored: request.getIgnorechangesList(),
    timeouts: {
      create: request.getCustomtimeouts()?.getCreate() ?? "",
      update: request.getCustomtimeouts()?.getUpdate() ?? "",
    },
  };
}
