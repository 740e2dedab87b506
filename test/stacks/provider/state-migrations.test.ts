import assert from "node:assert/strict";
import { Provider } from "../../../stacks/provider/provider.ts";
import { type AnyResource, anyResource, type Resource } from "../../../stacks/provider/core/resource.ts";
import { anything } from "../../../internal/validation/schema.ts";
import { FakeWorld } from "./support/fake-backend.ts";

interface Inputs {
  readonly size: number;
}

/** A kind whose states were of two other formats before: `big`, then `size` as text. */
const kept: unknown[] = [];
const third: Resource<Inputs, { readonly made: number }> = {
  type: "test:index:Third",
  outputs: ["made"],
  secretOutputs: [],
  refreshBeforeUpdate: false,
  diff: {},
  migrations: [
    { inputs: ({ big }) => ({ size: big === true ? "9" : "1" }), outputs: () => ({ made: "0" }) },
    {
      inputs: ({ size }) => ({ size: Number(size) }),
      outputs: ({ made = null, ...rest }) => ({ ...rest, made: Number(made) }),
    },
  ],
  inputs: anything,
  id: () => "it",
  create: (_call, { size }) => Promise.resolve({ outputs: { made: size } }),
  update: (_call, { size }) => Promise.resolve({ made: size }),
  read: () => Promise.resolve({}),
  delete: (_call, { inputs, outputs }) => {
    kept.push(inputs, outputs);
    return Promise.resolve();
  },
};
const subject = { urn: "urn:pulumi:prod::shop::test:index:Third::it", timeout: 0 };

describe("the state of a resource whose format has changed", () => {
  const provide = (resource: AnyResource): Provider =>
    new Provider({
      resources: [resource],
      backend: new FakeWorld(),
      engine: { log: () => Promise.resolve() },
    });
  const provider = provide(anyResource(third));
  const first = { id: "it", inputs: { big: true }, outputs: {} };

  it("says its format, and is no difference to itself", async () => {
    const inputs = provider.toStore(subject.urn, { size: 9 });
    const { id, outputs } = await provider.create(subject, inputs, false);
    assert.deepEqual(
      [inputs, outputs],
      [
        { size: 9, keelsonFormat: 3 },
        { made: 9, keelsonFormat: 3 },
      ],
    );
    assert.deepEqual(provider.diff(subject.urn, { id, inputs, outputs }, inputs).properties, []);
  });

  it("is read in every older one", async () => {
    const wanted = provider.toStore(subject.urn, { size: 9 });
    assert.deepEqual(provider.diff(subject.urn, first, wanted).properties, []);
    await provider.delete(subject, first);
    await provider.delete(subject, { ...first, inputs: { size: "4", keelsonFormat: 2 } });
    assert.deepEqual(kept, [{ size: 9 }, { made: 0 }, { size: 4 }, { made: 0 }]);
    const read = await provider.read(subject, first);
    assert.deepEqual(read?.outputs, { made: 0, keelsonFormat: 3 });
  });

  it("is refused by name in a newer one", async () => {
    const { migrations: _, ...older } = third;
    await assert.rejects(
      provide(anyResource(older)).delete(subject, { ...first, outputs: { keelsonFormat: 3 } }),
      {
        code: "KEELSON_NOT_SUPPORTED",
        message:
          /the state of a test:index:Third: it has format 3, but this version of keelson only reads formats up to 1/,
      },
    );
  });
});
