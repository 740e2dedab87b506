import assert from "node:assert/strict";
import { formatPreviews } from "../../delivery/preview/format-previews.ts";
import type { Preview } from "../../delivery/index.ts";

describe("formatPreviews", () => {
  it("shows each object that differs, and the fields of those that change", () => {
    const text = formatPreviews([
      preview("Namespace shop", "created"),
      { ...preview("Widget shop/a", "created"), isVerified: false },
      {
        ...preview("ConfigMap shop/settings", "changed"),
        changes: [{ path: "data.mode", before: "a", after: "b" }],
      },
      { ...preview("Secret shop/token", "drifted"), changes: [{ path: "data.a", after: "[secret]" }] },
      preview("Service shop/web", "unchanged"),
      preview("Secret shop/old", "pruned"),
      preview("PersistentVolumeClaim shop/data", "kept"),
    ]);

    assert.equal(
      text,
      [
        "2 to create, 1 to change, 1 drifted (not corrected), 1 to delete, 1 to keep in the cluster unmanaged, 1 unchanged",
        "+ Namespace shop",
        "+ Widget shop/a (not validated by a dry run: its CRD or namespace does not exist yet)",
        "~ ConfigMap shop/settings",
        '    ~ data.mode: "a" -> "b"',
        "! Secret shop/token",
        '    + data.a: "[secret]"',
        "- Secret shop/old",
        "= PersistentVolumeClaim shop/data",
      ].join("\n"),
    );
  });

  it("names the field manager of each conflict, even if nothing else differs", () => {
    const conflicts = [{ field: ".spec.replicas", owner: "somebody" }];

    const text = formatPreviews([{ ...preview("apps/Deployment shop/web", "unchanged"), conflicts }]);

    assert.equal(
      text,
      "1 unchanged\n! apps/Deployment shop/web\n    ! .spec.replicas is owned by field manager somebody",
    );
  });

  it("truncates long output, and says so", () => {
    const many = Array.from({ length: 30 }, (_, index) => preview(`ConfigMap shop/${index}`, "created"));

    const lines = formatPreviews(many, { lines: 10 }).split("\n");

    assert.equal(lines.length, 11);
    assert.equal(lines.at(-1), "… and 21 more lines");
  });
});

function preview(object: string, action: Preview["action"]): Preview {
  return { object, action, changes: [], conflicts: [], isVerified: true };
}
