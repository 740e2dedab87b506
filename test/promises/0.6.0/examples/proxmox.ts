import { FileLegacy, VmLegacy } from "@muhlba91/pulumi-proxmoxve";
import * as pulumi from "@pulumi/pulumi";
import { BareMetalCluster, machineProvider } from "keelson/stacks";

const templateNode = "pve";
const proxmox = machineProvider({
  name: "proxmox",
  machine: ({ name, size, image, zone: nodeName = templateNode, userData, options }) => {
    const [cores = 2, gib = 4] = size.split("x").map(Number);
    const fileName = `${pulumi.getProject()}-${pulumi.getStack()}-${name}.yaml`;
    const snippet = new FileLegacy(
      `${name}-user-data`,
      { nodeName, datastoreId: "local", contentType: "snippets", sourceRaw: { fileName, data: userData } },
      { ...options, deleteBeforeReplace: true, ignoreChanges: ["nodeName"] },
    );
    const vm = new VmLegacy(
      name,
      {
        name,
        nodeName,
        clone: { vmId: Number(image), nodeName: templateNode, retries: 5 },
        cpu: { cores, type: "host" },
        memory: { dedicated: gib * 1024 },
        agent: { enabled: true, waitForIp: { ipv4: true } },
        networkDevices: [{ bridge: "vmbr0" }],
        // Not snippet.id, or new user data would replace the VM.
        initialization: {
          datastoreId: "local-lvm",
          userDataFileId: `local:snippets/${fileName}`,
          ipConfigs: [{ ipv4: { address: "dhcp" } }],
        },
      },
      pulumi.mergeOptions(options, { dependsOn: snippet, ignoreChanges: ["clone", "nodeName"] }),
    );
    // Proxmox reuses VM IDs. The first interface is the loopback.
    const id = pulumi.interpolate`${vm.id}/${vm.networkDevices[0]?.macAddress}`;
    return { resource: vm, id, privateAddress: vm.ipv4Addresses.apply((all) => all[1]?.[0] ?? "") };
  },
});

const image = new pulumi.Config().require("template");
const lab = new BareMetalCluster("lab", {
  controlPlane: { hosts: proxmox({ size: "2x4", image }) },
  pools: { general: { hosts: proxmox({ size: "4x8", image, count: 2, maxSurge: 1 }) } },
});
export const { kubeconfig } = lab;
