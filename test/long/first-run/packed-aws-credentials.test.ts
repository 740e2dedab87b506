import { join } from "node:path";
import { awsCredentialsContract } from "../../contracts/aws-credentials.ts";
import { describeLong } from "../../support/harness/long.ts";
import { PackedLibrary } from "../../support/package/packed-library.ts";

describeLong("A release store in a bucket, in a project that has no AWS package", () => {
  let library: PackedLibrary;
  let project: string;

  before(async () => {
    library = await PackedLibrary.make();
    project = await library.project("store", { "package.json": "{}" });
  });

  after(() => library.remove());

  awsCredentialsContract(() => join(project, "node_modules/keelson/dist/delivery/index.js"));
});
