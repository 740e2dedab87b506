import { join } from "node:path";
import * as bootstrap from "../../bootstrap/index.ts";
import { runLeases } from "../../bootstrap/lease/run-leases.ts";
import * as delivery from "../../delivery/index.ts";
import { localMachines } from "../../machines/index.ts";
import { SshPool } from "../../remote/pool.ts";
import { bundleRevision, Bundles } from "../../toolchain/bundles.ts";
import { refuseAbsentHost } from "../engine/absent-machines.ts";
import { openReleases } from "../engine/releases.ts";
import { stateDirectory } from "../engine/state.ts";
import { lingering } from "./lingering-clients.ts";
import { waitingOnce } from "./silent-hosts.ts";
import { watchedClusters } from "./watched.ts";
import type { World } from "./world.ts";

/** The world as it is: real hosts, real machines, the real toolchain. */
export function realWorld(): World {
  return {
    bootstrap,
    createIdentity: bootstrap.createIdentity,
    rotateIdentity: bootstrap.rotateIdentity,
    mintKubeconfig: bootstrap.mintKubeconfig,
    machines: localMachines,
    snapshotFolder: join(stateDirectory(), "snapshots"),
    // After an update of the package a run has two providers: the state's, which deletes, and the program's.
    leases: runLeases({}, process.ppid),
    openBundles: (options) => new Bundles(options),
    bundleRevision,
    delivery: {
      ...delivery,
      openStore: openReleases,
      connect: lingering(delivery.connectCluster),
      isWatched: watchedClusters(),
      silences: new Map(),
    },
    openPool: (masker, onFirstContact) =>
      waitingOnce(
        new SshPool({
          masker,
          onFirstContact,
          knownHosts: join(stateDirectory(), "known_hosts"),
          beforeDial: refuseAbsentHost,
        }),
      ),
  };
}
