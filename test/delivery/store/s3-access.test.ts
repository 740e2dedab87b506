import { join } from "node:path";
import { awsCredentialsContract } from "../../contracts/aws-credentials.ts";

describe("A release store in a bucket", () => {
  awsCredentialsContract(() => join(import.meta.dirname, "../../../delivery/store/open-store.ts"));
});
