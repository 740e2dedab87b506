import { readFileSync } from "node:fs";
import { BareMetalCluster, type BareMetalHost } from "keelson/stacks";

const { cp1, ...workers } = JSON.parse(readFileSync("hosts.json", "utf8")) as Record<"cp1", BareMetalHost>;

new BareMetalCluster("large", {
  network: { podCidr: "10.128.0.0/12" },
  controlPlane: { hosts: { cp1 } },
  pools: { general: { hosts: workers } },
});
