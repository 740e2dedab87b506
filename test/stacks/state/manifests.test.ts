import assert from "node:assert/strict";
import { gunzipSync, gzipSync } from "node:zlib";
import fc from "fast-check";
import { packManifests, unpackManifests } from "../../../stacks/state/manifests.ts";
import { configMap, secret } from "../../support/delivery/objects.ts";

describe("An app's objects in the state", () => {
  it("have their secret values beside them, as the text that a CI system masks", () => {
    const objects = [
      configMap("chart", { "app.conf": "token = generated", mode: "strict" }),
      { ...secret("login", { password: 'a "quoted"\npassword' }), stringData: { user: "admin" } },
    ];

    const packed = packManifests(objects, ["token = generated"]);

    assert.deepEqual(packed.secretValues, ["token = generated", 'a "quoted"\npassword', "admin"]);
    const rest = gunzipSync(Buffer.from(packed.manifests, "base64")).toString();
    assert.doesNotMatch(rest, /generated|quoted|admin|YSAicXVvdGVk/);
    assert.deepEqual(unpackManifests(packed), objects);
  });

  it("keep any bytes of a Secret, and text that is not base64", () => {
    const value = fc.oneof(
      fc.uint8Array().map((bytes) => Buffer.from(bytes).toString("base64")),
      fc.string({ unit: "grapheme" }),
    );
    fc.assert(
      fc.property(fc.dictionary(fc.string(), value, { noNullPrototype: true }), (data) => {
        const objects = [{ ...secret("keys", {}), data }];

        assert.deepEqual(unpackManifests(packManifests(objects)), objects);
      }),
    );
  });

  it("are read from the format that had the secret values among them", () => {
    const objects = [secret("login", { password: "hunter22" })];

    const manifests = gzipSync(JSON.stringify(objects)).toString("base64");

    assert.deepEqual(unpackManifests({ manifests }), objects);
  });

  it("are refused without their secret values, instead of emptying a Secret", () => {
    const { manifests } = packManifests([secret("login", { password: "hunter22" })]);

    assert.throws(() => unpackManifests({ manifests }), { code: "KEELSON_RELEASE_UNREADABLE" });
  });
});
