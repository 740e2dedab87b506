import { HetznerApi } from "../../support/clouds/hetzner-api.ts";
import { describePrivateCluster } from "../../support/clouds/private-cluster.ts";

describePrivateCluster("hetzner", {
  start: (machines) => HetznerApi.start(machines),
  sizes: ["cx23", "cx33"],
});
