import assert from "node:assert/strict";
import { patchAmong } from "../../../../internal/toolchain/air-gap/earlier-images.ts";

describe("the patch of an image that a bundle has", () => {
  const rows: readonly (readonly [title: string, tags: readonly string[], chosen: string | undefined])[] = [
    ["is the wanted one if that is there", ["v3.7.30", "v3.7.23"], "v3.7.23"],
    ["is otherwise the latest", ["v3.7.5", "v3.7.20", "v3.7.9"], "v3.7.20"],
    ["is not of another minor or variant", ["v3.6.23", "v3.70.1", "v3.7.20-windows", "v3.7.x"], undefined],
  ];
  for (const [title, tags, chosen] of rows) {
    it(title, () => {
      const available = ["example.org/other:v3.7.23", ...tags.map((tag) => `example.org/traefik:${tag}`)];

      assert.equal(patchAmong(available, "example.org/traefik:v3.7.23")?.split(":")[1], chosen);
    });
  }
});
