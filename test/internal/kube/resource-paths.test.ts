import assert from "node:assert/strict";
import { ResourcePaths } from "../../../internal/kube/resource-paths.ts";

describe("API discovery", () => {
  it("stays at the discovery paths, whatever an inventory or an owner reference names", async () => {
    const asked: string[] = [];
    const paths = new ResourcePaths({
      find: (path) => {
        asked.push(path);
        return Promise.resolve(undefined);
      },
    });

    await paths.findPreferred("example.org/v1/widgets/own", "Widget");
    await paths.find("apps/v1/deployments?a b", "Widget");

    assert.deepEqual(
      [...new Set(asked)],
      ["/apis/example.org%2Fv1%2Fwidgets%2Fown", "/apis/apps/v1%2Fdeployments%3Fa%20b"],
    );
  });
});
