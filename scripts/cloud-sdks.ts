// Runs before each npm script that reads the clouds' SDKs.
import { installCloudSdks } from "./packaging/cloud-sdks.ts";

await installCloudSdks();
