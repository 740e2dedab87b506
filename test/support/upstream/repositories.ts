import { extraImageNames, extraImageRecipe } from "../../../internal/toolchain/image-recipes.ts";
import type { ImageConfig } from "../../../internal/toolchain/oci.ts";
import { shipped } from "../../../scripts/pins/shipped.ts";

/** The images of one repository of a registry. */
export interface Repository {
  readonly tags: RegExp;
  /** The name of each binary, by its path in the image. */
  readonly files: Readonly<Record<string, string>>;
  readonly config?: ImageConfig;
  /** Whether it has a shell and the packet filter's tools. @default false */
  readonly hasBase?: boolean;
  /** Whether the tag is a version of Kubernetes. @default false */
  readonly isKubernetes?: boolean;
}

const semver = /^v\d+\.\d+\.\d+$/;

/** The images of a cluster, written from upstream's Dockerfiles and never from keelson's recipes. */
const cluster: Readonly<Record<string, Repository>> = {
  // kubernetes/kubernetes build/pause/Dockerfile
  "registry.k8s.io/pause": {
    tags: /^\d+\.\d+(\.\d+)?$/,
    files: { pause: "pause" },
    config: { Entrypoint: ["/pause"], User: "65535:65535" },
  },
  "registry.k8s.io/kube-apiserver": server("kube-apiserver"),
  "registry.k8s.io/kube-controller-manager": server("kube-controller-manager"),
  "registry.k8s.io/kube-scheduler": server("kube-scheduler"),
  "registry.k8s.io/kube-proxy": { ...server("kube-proxy"), hasBase: true },
  // kubernetes/kubernetes cluster/images/etcd/Dockerfile, which promises no etcdutl
  "registry.k8s.io/etcd": {
    tags: /^\d+\.\d+\.\d+-\d+$/,
    files: { "usr/local/bin/etcd": "etcd", "usr/local/bin/etcdctl": "etcdctl" },
  },
  // coredns/coredns Dockerfile: the user is distroless' "nonroot"
  "registry.k8s.io/coredns/coredns": {
    tags: semver,
    files: { coredns: "coredns" },
    config: { Entrypoint: ["/coredns"], User: "65532:65532" },
  },
  // flannel-io/flannel images/Dockerfile
  "ghcr.io/flannel-io/flannel": {
    tags: semver,
    files: { "opt/bin/flanneld": "flanneld" },
    config: { Entrypoint: ["/opt/bin/flanneld"] },
    hasBase: true,
  },
  // projectcalico/calico node/Dockerfile.amd64
  "quay.io/calico/node": {
    tags: semver,
    files: { "usr/bin/calico-node": "calico-node" },
    config: { Cmd: ["start_runit"] },
    hasBase: true,
  },
  // projectcalico/calico cni-plugin/Dockerfile and cni-plugin/Makefile
  "quay.io/calico/cni": {
    tags: semver,
    files: { "opt/cni/bin/calico": "calico" },
    config: { Cmd: ["/opt/cni/bin/install"], WorkingDir: "/opt/cni/bin" },
  },
  // The app of the guides. keelson's demo server plays it: both answer on port 8080 and do not run as root.
  "docker.io/nginxinc/nginx-unprivileged": {
    tags: /^\d+\.\d+/,
    files: { "keelson-demo": "keelson-demo" },
    config: { Entrypoint: ["/keelson-demo"], User: "101" },
  },
};

/** The other images that keelson names only have to exist. */
const withoutContent = shipped()
  .flatMap(({ image }) => image ?? [])
  .map((image): readonly [string, Repository] => [
    image.replace(/:.*/, ""),
    { tags: /^[\w.-]+$/, files: {} },
  ]);

/** The repository of a path below `/v2/`, in one registry or in any; undefined if there is none. */
export function findRepository(path: string, registry: string | undefined): Repository | undefined {
  const found = [...Object.entries(cluster), ...addOns(), ...withoutContent].find(([name]) =>
    registry === undefined ? name.slice(name.indexOf("/") + 1) === path : name === `${registry}/${path}`,
  );
  return found?.[1];
}

/** kubernetes/kubernetes build/server-image/Dockerfile */
function server(name: string): Repository {
  return { tags: semver, files: { [`usr/local/bin/${name}`]: name }, isKubernetes: true };
}

/** The images of add-ons follow keelson's own recipes, so serving them says nothing about their upstream layout. */
function addOns(): readonly (readonly [string, Repository])[] {
  const recipes = extraImageNames.map(extraImageRecipe).filter(({ isPublic }) => isPublic);
  return recipes.map(({ name, programs, config, hasBase }) => {
    const files = Object.fromEntries(Object.entries(programs).map(([binary, path]) => [path, binary]));
    return [name.slice(0, name.lastIndexOf(":")), { tags: /^[\w.-]+$/, files, config, hasBase }];
  });
}
