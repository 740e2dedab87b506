import { describeCloudGateway } from "../../support/clouds/cloud-gateway.ts";

describeCloudGateway("openstack");
