import { OpenstackApi } from "../../support/clouds/openstack-api.ts";
import { openstackPlugin } from "../../support/clouds/openstack-plugin.ts";
import { describePrivateCluster } from "../../support/clouds/private-cluster.ts";

describePrivateCluster("openstack", {
  start: (machines) => OpenstackApi.start(machines),
  env: async () => ({ PATH: await openstackPlugin() }),
  sizes: ["m1.medium", "m1.large"],
});
