// Pulumi's plugin for OpenStack, for tests: the Terraform provider behind Pulumi's bridge, as in the official one,
// with the resources that keelson declares.
package main

import (
	"github.com/pulumi/pulumi-terraform-bridge/v3/pkg/tfbridge"
	shimv2 "github.com/pulumi/pulumi-terraform-bridge/v3/pkg/tfshim/sdk-v2"
	"github.com/terraform-provider-openstack/terraform-provider-openstack/v3/openstack"
)

// That of the SDK which the tests use.
const version = "3.15.2"

func main() {
	serverGroup := resource("compute", "ServerGroup")
	// A list in this version of the SDK.
	serverGroup.Fields = map[string]*tfbridge.SchemaInfo{"policies": {MaxItemsOne: tfbridge.False()}}
	info := tfbridge.ProviderInfo{
		P:       shimv2.NewProvider(openstack.Provider()),
		Name:    "openstack",
		Version: version,
		Resources: map[string]*tfbridge.ResourceInfo{
			"openstack_compute_instance_v2":                   resource("compute", "Instance"),
			"openstack_compute_keypair_v2":                    resource("compute", "Keypair"),
			"openstack_compute_servergroup_v2":                serverGroup,
			"openstack_identity_application_credential_v3":    resource("identity", "ApplicationCredential"),
			"openstack_lb_listener_v2":                        resource("loadbalancer", "Listener"),
			"openstack_lb_loadbalancer_v2":                    resource("loadbalancer", "LoadBalancer"),
			"openstack_lb_member_v2":                          resource("loadbalancer", "Member"),
			"openstack_lb_members_v2":                         resource("loadbalancer", "Members"),
			"openstack_lb_monitor_v2":                         resource("loadbalancer", "Monitor"),
			"openstack_lb_pool_v2":                            resource("loadbalancer", "Pool"),
			"openstack_networking_floatingip_associate_v2":    resource("networking", "FloatingIpAssociate"),
			"openstack_networking_floatingip_v2":              resource("networking", "FloatingIp"),
			"openstack_networking_network_v2":                 resource("networking", "Network"),
			"openstack_networking_port_secgroup_associate_v2": resource("networking", "PortSecGroupAssociate"),
			"openstack_networking_port_v2":                    resource("networking", "Port"),
			"openstack_networking_router_interface_v2":        resource("networking", "RouterInterface"),
			"openstack_networking_router_route_v2":            resource("networking", "RouterRoute"),
			"openstack_networking_router_v2":                  resource("networking", "Router"),
			"openstack_networking_secgroup_rule_v2":           resource("networking", "SecGroupRule"),
			"openstack_networking_secgroup_v2":                resource("networking", "SecGroup"),
			"openstack_networking_subnet_route_v2":            resource("networking", "SubnetRoute"),
			"openstack_networking_subnet_v2":                  resource("networking", "Subnet"),
		},
		DataSources: map[string]*tfbridge.DataSourceInfo{
			"openstack_compute_availability_zones_v2": dataSource("compute", "getAvailabilityZones"),
			"openstack_compute_flavor_v2":             dataSource("compute", "getFlavor"),
			"openstack_compute_limits_v2":             dataSource("compute", "getLimitsV2"),
			"openstack_identity_auth_scope_v3":        dataSource("identity", "getAuthScope"),
			"openstack_images_image_v2":               dataSource("images", "getImage"),
			"openstack_networking_network_v2":         dataSource("networking", "getNetwork"),
			"openstack_networking_port_v2":            dataSource("networking", "getPort"),
			"openstack_networking_router_v2":          dataSource("networking", "getRouter"),
			"openstack_networking_secgroup_v2":        dataSource("networking", "getSecGroup"),
			"openstack_networking_subnet_v2":          dataSource("networking", "getSubnet"),
		},
	}
	info.SetAutonaming(255, "-")
	tfbridge.Main("openstack", version, info, []byte(`{"name":"openstack"}`))
}

func resource(module, name string) *tfbridge.ResourceInfo {
	return &tfbridge.ResourceInfo{Tok: tfbridge.MakeResource("openstack", module, name)}
}

func dataSource(module, name string) *tfbridge.DataSourceInfo {
	return &tfbridge.DataSourceInfo{Tok: tfbridge.MakeDataSource("openstack", module, name)}
}
