/** The Pulumi plugin of the tests for Hetzner Cloud: resources of @pulumi/hcloud, by the API that HCLOUD_ENDPOINT names. */
import { invoke, kinds } from "./hcloud-kinds.ts";
import { serveStandIn } from "./stand-in.ts";

serveStandIn({ version: "1.41.0", kinds, invoke });
