import assert from "node:assert/strict";
import { cleanupScript } from "../../../../bootstrap/control-plane/lifecycle/clean-up-host.ts";
import { backUpPreexisting } from "../../../../bootstrap/host-config/host-files/phases.ts";
import { paths } from "../../../../bootstrap/core/host/paths.ts";
import { releaseScript, resetScript } from "../../../../bootstrap/nodes/reset/reset-script.ts";
import { leftovers } from "../../../../bootstrap/nodes/reset/residue.ts";
import { link, setMounts } from "../../../support/bootstrap/host-disks.ts";
import { HostTree } from "../../../support/bootstrap/host-tree.ts";

const pod = "0b5f2c1e-7a3d-4c68-9e41-d2f8a6b7c901";

describe("the reset of a host whose data folders are links and mounts", () => {
  let host: HostTree;
  beforeEach(() => {
    host = new HostTree().write([paths.owner]);
    setMounts(host);
  });
  afterEach(() => {
    host.close();
  });

  /** `host.files` would list a file again for each link that leads to it. */
  const files = (): readonly string[] =>
    host.run("cd /etc/.. && find etc var -type f -printf '/%p\\n' | LC_ALL=C sort").split("\n").slice(0, -1);
  const reset = (): readonly string[] => {
    host.run(resetScript("controlPlane"));
    const left = leftovers(host.gatherFacts(), "controlPlane");
    if (left.length === 0) host.run(releaseScript());
    return left;
  };

  it("empties folders that are links to one shared folder, and keeps the links and the user's files", () => {
    const own = ["/var/data disk/lost+found/1", "/var/data disk/photos/a.jpg"];
    const inFolders = Object.values(paths).flatMap((path) =>
      /^\/var\/lib\/(kubelet|keelson|etcd)\/(?!member\/)/.test(path) ? [path] : [],
    );
    host.write(own);
    for (const folder of [paths.kubelet, paths.containerdData, paths.etcdData, paths.state, paths.podLogs])
      link(host, folder, folder === paths.podLogs ? "/var/data disk" : "../data disk");
    host.write([
      ...inFolders,
      paths.etcdMark,
      `${paths.containerdData}/io.containerd.metadata.v1.bolt/meta.db`,
    ]);
    host.write([`${paths.podLogs}/default_web_${pod}/web/0.log`]);
    assert.ok(leftovers(host.gatherFacts(), "controlPlane").includes(paths.kubelet));

    assert.deepEqual(reset(), []);

    assert.deepEqual(files(), own);
    assert.equal(host.run(`readlink ${paths.kubelet} ${paths.state}`), "../data disk\n../data disk\n");
  });

  it("keeps volumes, snapshots and former etcd data for a repair, and the host then counts as new", () => {
    const kept = [
      `${paths.etcdData}/keelson-former/snap/db`,
      `${paths.volumes}/pvc-1/data`,
      `${paths.state}/backups/20270105T080000Z.backup`,
    ];
    host.write([...kept, paths.etcdMark, paths.sums, `${paths.importedArchives}/1`, paths.kubeletConfig]);

    host.run(resetScript("controlPlane", true));
    assert.deepEqual(leftovers(host.gatherFacts(), "controlPlane"), [paths.state]);
    host.run(releaseScript());

    assert.deepEqual(files(), kept);
    assert.equal(host.gatherFacts().kubernetes.former, undefined);
  });

  it("unmounts pods' volumes behind a link, deletes nothing in one that stays, and keeps the owner record", () => {
    const volume = `/var/data/kubelet/pods/${pod}/volumes/kubernetes.io~local-volume/data`;
    host.write([`${volume}/precious`, "/var/data/kubelet/pki/kubelet.key"]);
    link(host, paths.kubelet, "/var/data/kubelet");
    setMounts(host, "/var/data ext4 rw", `${volume} ext4 rw`);

    assert.deepEqual(reset(), [volume, paths.kubelet]);

    assert.deepEqual(host.log.match(/^umount [^-].*/gm), [`umount ${volume}`]);
    assert.deepEqual(files(), [paths.owner, `${volume}/precious`]);
  });

  it("keeps lost+found, and other folders that are on the disk of one", () => {
    const own = ["/var/lib/containerd/lost+found/1", "/var/lib/containerd/storage/volumes/pvc-1/data"];
    host.write([...own, "/var/lib/containerd/kubelet/config.yaml", "/var/lib/containerd/tmpmounts/a"]);
    link(host, paths.volumes, "containerd/storage");
    link(host, paths.kubelet, "containerd/kubelet");
    setMounts(host, "/var/lib/containerd xfs rw");

    assert.deepEqual(reset(), []);

    assert.deepEqual(files(), own);
  });

  for (const [what, target, mount] of [
    ["a folder of the operating system", "/etc/", "/var/unused ext4 rw"],
    ["a network volume", "/var/nas/kubelet/", "/var/nas nfs4 rw"],
  ] as const) {
    it(`follows no link to ${what}`, () => {
      host.write([`${target}pki/precious`]);
      link(host, paths.kubelet, target);
      setMounts(host, mount);

      assert.deepEqual(reset(), []);

      assert.deepEqual(files(), [`${target}pki/precious`]);
    });
  }

  it("keeps snapshots that are on a mount of their own, or behind a link", () => {
    host.write([paths.sums, "/var/lib/keelson/backups/a.backup"]);
    setMounts(host, "/var/lib/keelson/backups ext4 rw");
    assert.deepEqual(reset(), []);
    assert.deepEqual(files(), ["/var/lib/keelson/backups/a.backup"]);

    setMounts(host);
    host.run("mv /var/lib/keelson/backups /var/snapshots");
    link(host, "/var/lib/keelson/backups", "/var/snapshots");
    assert.deepEqual(reset(), []);

    assert.equal(host.run("ls /var/lib/keelson/backups/"), "a.backup\n");
  });

  it("restores the user's files only once nothing is left, so that a second attempt cannot delete them", () => {
    const own = ["/var/data/images/a.jpg", "/var/data/photos/a.jpg"];
    host.write(own).run(`rm ${paths.owner}`);
    link(host, paths.state, "/var/data");
    host.run(backUpPreexisting(host.gatherFacts().kubernetes.former ?? [], true));
    assert.ok(files().includes("/var/data/photos/a.jpg"));
    host.write([paths.owner, `${paths.importedArchives}/0123`]);
    setMounts(host, "/run/netns/cni-1 nsfs rw");
    assert.deepEqual(reset(), ["/run/netns/cni-1"]);

    setMounts(host);
    assert.deepEqual(reset(), []);

    assert.deepEqual(files(), own);
  });

  it("does not take a staged snapshot for a file of the user", () => {
    const staged = "/var/data/restore/snapshot.db";
    host.write([staged]).run(`rm ${paths.owner}`);
    link(host, paths.state, "/var/data");
    assert.equal(host.gatherFacts().kubernetes.former, undefined);

    host.write(["/var/data/images/a.jpg"]);
    host.run(backUpPreexisting(host.gatherFacts().kubernetes.former ?? [], true));

    assert.deepEqual(files(), [paths.former, "/var/data/images.keelson-former/a.jpg", staged]);
  });

  it("is not needed for a restore, whose cleanup follows the links too", () => {
    host.write(["/var/data/kubelet/pki/kubelet.key", "/var/data/etcd/member/snap/db"]);
    link(host, paths.kubelet, "/var/data/kubelet");
    link(host, paths.etcdData, "/var/data/etcd");

    host.run(cleanupScript(true));

    assert.deepEqual(files(), [paths.owner, "/var/data/etcd/keelson-former/snap/db"]);
  });
});
