import { describeCloudGateway } from "../support/cloud-gateway.ts";

describeCloudGateway("openstack");
