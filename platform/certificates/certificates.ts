import type { Chart } from "cdk8s";
import { type Late, type Right, Worker } from "../../constructs/index.ts";
import { addDefinitions } from "../define.ts";
import { namespaceOf, type Part, type Site } from "../part.ts";
import { events, manage, neverTwice, program, read, single } from "../program.ts";
import type { CertificatesOptions } from "../spec.ts";
import { definitions } from "./definitions.ts";
import { addIssuer, issuerName } from "./issuer.ts";

const name = "certificates";
const port = 9402;

/** Makes and renews certificates: the controller of cert-manager, and one ClusterIssuer. */
export function certificates(options: CertificatesOptions<Late<string>>, site: Site): Part {
  const isAcme = options.acme !== undefined;
  return {
    name,
    images: isAcme ? ["cert-manager", "acme-solver"] : ["cert-manager"],
    podSecurity: "restricted",
    groups: ["cert-manager.io"],
    // With the Gateway API turned on, it ends at once unless that is defined.
    after: isAcme ? ["gateway"] : [],
    profile: { certificates: { issuer: issuerName(options), httpChallenge: isAcme } },
    render: (chart) => {
      addDefinitions(chart, definitions, site);
      addController(chart, isAcme, site);
      addIssuer(chart, options, site);
    },
  };
}

function addController(chart: Chart, isAcme: boolean, site: Site): void {
  new Worker(chart, "cert-manager", {
    ...program(site.image("cert-manager"), "256Mi"),
    ...single("certificates are renewed weeks before they end"),
    args: [
      `--cluster-resource-namespace=${namespaceOf({ name })}`,
      "--leader-elect=false",
      `--acme-http01-solver-image=${site.image("acme-solver")}`,
      ...(isAcme ? ["--enable-gateway-api"] : []),
    ],
    health: { ready: { tcp: port } },
    ...(site.isMonitored && { metrics: { port } }),
    rights: rightsOf(isAcme),
    patch: neverTwice,
  });
}

function rightsOf(isAcme: boolean): readonly Right[] {
  const scope = "cluster";
  const solvers = ["pods", "services", "httproutes.gateway.networking.k8s.io"] as const;
  return [
    { verbs: ["*"], resources: ["*.cert-manager.io", "*.acme.cert-manager.io"], scope },
    { verbs: manage, resources: ["secrets"], scope },
    { verbs: isAcme ? manage : read, resources: solvers, scope },
    { verbs: read, resources: ["ingresses.networking.k8s.io", "gateways.gateway.networking.k8s.io"], scope },
    events,
  ];
}
