import { releaseOfTag, startsAt } from "../../internal/toolchain/pinned-image.ts";
import type { Upstream } from "../upstream.ts";

const tag = "v1.21.4";
const releases = ["1.21.4"];
const build = {
  module: "cert-manager",
  version: "1.21.3",
  packages: { "cert-manager": "." },
  go: "1.26.0",
  minutes: 2,
};

export const upstream: Upstream = {
  images: {
    "cert-manager": {
      repository: "quay.io/jetstack/cert-manager-controller",
      tag,
      dockerfile: {
        releases,
        source: "cert-manager/cert-manager hack/containers/Containerfile.controller",
        ...startsAt("app/cmd/controller/controller", "cert-manager"),
        user: "65532",
      },
      build,
    },
    "acme-solver": {
      repository: "quay.io/jetstack/cert-manager-acmesolver",
      tag,
      dockerfile: {
        releases,
        source: "cert-manager/cert-manager hack/containers/Containerfile.acmesolver",
        ...startsAt("app/cmd/acmesolver/acmesolver", "cert-manager"),
        user: "65532",
      },
      build,
    },
  },
  crds: {
    "crds.ts": {
      module: "github.com/cert-manager/cert-manager",
      release: releaseOfTag(tag),
      folder: "deploy/crds/",
      files: [
        ...["challenges", "orders"].map((kind) => `acme.cert-manager.io_${kind}`),
        ...["certificaterequests", "certificates", "clusterissuers", "issuers"].map(
          (kind) => `cert-manager.io_${kind}`,
        ),
      ],
    },
  },
};
