import { startsAt } from "../../internal/toolchain/pinned-image.ts";
import type { Upstream } from "../upstream.ts";

export const upstream: Upstream = {
  images: {
    "metrics-server": {
      repository: "registry.k8s.io/metrics-server/metrics-server",
      tag: "v0.9.1",
      dockerfile: {
        releases: ["0.9.1"],
        source: "kubernetes-sigs/metrics-server Dockerfile",
        ...startsAt("metrics-server"),
        user: "65534",
      },
      build: {
        module: "metrics-server",
        version: "0.8.1",
        packages: { "metrics-server": "." },
        go: "1.26.0",
        minutes: 1,
      },
    },
  },
};
