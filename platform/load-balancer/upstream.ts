import { releaseOfTag, startsAt } from "../../internal/toolchain/pinned-image.ts";
import type { Upstream } from "../upstream.ts";

const version = "0.16.2";
const tag = `v${version}`;
const releases = ["0.16.2"];
const build = {
  module: "metallb",
  version,
  packages: { controller: "go.universe.tf/metallb/controller", speaker: "go.universe.tf/metallb/speaker" },
  go: "1.26.0",
  minutes: 0.4,
};

export const upstream: Upstream = {
  images: {
    "metallb-controller": {
      repository: "quay.io/metallb/controller",
      tag,
      dockerfile: { releases, source: "metallb/metallb controller/Dockerfile", ...startsAt("controller") },
      build,
    },
    "metallb-speaker": {
      repository: "quay.io/metallb/speaker",
      tag,
      dockerfile: { releases, source: "metallb/metallb speaker/Dockerfile", ...startsAt("speaker") },
      build,
    },
  },
  crds: {
    "crds.ts": {
      module: "go.universe.tf/metallb",
      release: releaseOfTag(tag),
      folder: "config/crd/bases/metallb.io_",
      files: [
        "bfdprofiles",
        "bgpadvertisements",
        "bgppeers",
        "communities",
        "ipaddresspools",
        "l2advertisements",
        "servicebgpstatuses",
        "servicel2statuses",
        "configurationstates",
      ],
    },
  },
};
