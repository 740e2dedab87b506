// The kinds that a Tenant with `hosts` grants or checks. One table has both, so that no kind is granted unchecked.

/** A CEL expression that must be true, and the API server's message if it is not. */
export interface AdmissionRule {
  readonly expression: string;
  readonly message: string;
}

export interface AppKind {
  /** Whether the built-in roles include it already. @default false */
  readonly isBuiltIn?: boolean;
  /** A CEL list of the host names that `object` claims. `*` stands for every host. @default - it claims none */
  readonly hosts?: string;
  readonly rules?: readonly AdmissionRule[];
}

/** CEL for whether the author may create such objects in all namespaces, as administrators and controllers may. */
export const isClusterWideAuthor =
  "authorizer.group(request.resource.group).resource(request.resource.resource).check('create').allowed()";

/** CEL for the items of a list that may be absent. */
const items = (path: string): string => `${path}.orValue([])`;

/** CEL for whether an object has no other fields. A field that upstream adds is refused until it is listed. */
const hasOnly = (object: string, fields: readonly string[]): string =>
  `${object}.all(field, field in ${JSON.stringify(fields)})`;

// Traefik pools the certificates of all namespaces, and picks one by the names inside it, which CEL cannot read. So it
// gets only Secrets that the team cannot have written.
const certificateSuffix = "-tls";

const servedCertificates = (expression: string): AdmissionRule => ({
  expression,
  message: `a certificate can name any host, so the name of its Secret must end in "${certificateSuffix}", which marks those of cert-manager and administrators`,
});

// Traefik quotes these values with backticks in a rule, and some releases do not escape them.
const plainMatches = (expression: string): AdmissionRule => ({
  expression,
  message: "a path or another match must not contain a backtick",
});

// Traefik resolves `name@provider` without regard to namespaces.
const ownReferences = (expression: string): AdmissionRule => ({
  expression,
  message: 'the name of a backend or filter must not contain "@"',
});

// Annotations can name a Middleware or ServersTransport only in that form, so these may name the namespace's own.
const ownAnnotatedReferences: AdmissionRule = {
  expression:
    "variables.annotations.all(key, !key.startsWith('traefik.ingress.kubernetes.io/') || variables.annotations[key].split(',').all(name, !name.contains('@') || (name.trim().startsWith(request.namespace + '-') && name.trim().endsWith('@kubernetescrd'))))",
  message:
    'an annotation of Traefik must name an object of its own namespace, as "<namespace>-<name>@kubernetescrd"',
};

const routeRules = items("object.spec.?rules");
const plainFilters = (owner: string): string =>
  `${items(`${owner}.?filters`)}.all(f, !f.?extensionRef.?name.orValue('').contains('@'))`;

/** A mesh's route has only Services as its parents, and reaches no gateway. */
const isMeshRoute = `!has(object.spec.useDefaultGateways) && ${items("object.spec.?parentRefs")}.all(p, p.?kind.orValue('') == 'Service')`;

const route: AppKind = {
  hosts: `size(${items("object.spec.?hostnames")}) > 0 ? object.spec.hostnames : ${isMeshRoute} ? [] : ['*']`,
  rules: [
    plainMatches(
      `${routeRules}.all(r, ${items("r.?matches")}.all(m, !m.?path.?value.orValue('').contains('\`') && (${items("m.?headers")} + ${items("m.?queryParams")}).all(h, !(h.name + h.value).contains('\`'))))`,
    ),
    ownReferences(
      `${routeRules}.all(r, ${plainFilters("r")} && ${items("r.?backendRefs")}.all(b, !b.name.contains('@') && ${plainFilters("b")}))`,
    ),
  ],
};

const grpcRoute: AppKind = {
  ...route,
  rules: [
    ...(route.rules ?? []),
    plainMatches(
      `${routeRules}.all(r, ${items("r.?matches")}.all(m, !(m.?method.?service.orValue('') + m.?method.?method.orValue('')).contains('\`')))`,
    ),
  ],
};

const gateway: AppKind = {
  hosts: "object.spec.listeners.map(l, l.?hostname.orValue('*'))",
  rules: [
    { expression: "!has(object.spec.addresses)", message: "a Gateway must not choose its address" },
    servedCertificates(
      `object.spec.listeners.all(l, ${items("l.?tls.?certificateRefs")}.all(c, c.name.endsWith('${certificateSuffix}')))`,
    ),
  ],
};

/** ExternalDNS creates records for these too. */
const tlsHosts = `${items("object.spec.?tls")}.map(t, ${items("t.?hosts")}.join(',')).join(',').split(',').filter(h, h != '')`;

const ingress: AppKind = {
  isBuiltIn: true,
  hosts: `${routeRules}.map(r, r.?host.orValue('*')) + (has(object.spec.defaultBackend) ? ['*'] : []) + ${tlsHosts}`,
  rules: [
    plainMatches(
      `${routeRules}.all(r, ${items("r.?http.?paths")}.all(p, !p.?path.orValue('').contains('\`')))`,
    ),
    {
      // Traefik copies it into the rule as it is.
      expression:
        "variables.annotations.all(key, !key.lowerAscii().contains('pathmatcher') || variables.annotations[key].matches('^[A-Za-z]+$'))",
      message: "the annotation router.pathmatcher must be the name of a matcher",
    },
    ownAnnotatedReferences,
    servedCertificates(
      `${items("object.spec.?tls")}.all(t, !has(t.secretName) || t.secretName.endsWith('${certificateSuffix}'))`,
    ),
  ],
};

const secret: AppKind = {
  isBuiltIn: true,
  rules: [
    {
      expression: `!object.metadata.name.endsWith('${certificateSuffix}') || !object.?data[?'tls.crt'].hasValue() || (oldObject != null && object.?data[?'tls.crt'] == oldObject.?data[?'tls.crt']) || ${isClusterWideAuthor}`,
      message: `the gateway serves the certificates in Secrets whose names end in "${certificateSuffix}", so only cert-manager and administrators write them`,
    },
  ],
};

/** Hetzner's controller takes over the load balancer of that name, which may be the gateway's or the API's. */
const loadBalancerName = "[?'load-balancer.hetzner.cloud/name']";

const service: AppKind = {
  isBuiltIn: true,
  rules: [
    {
      expression: `${items("object.spec.?externalIPs")}.all(ip, oldObject != null && ip in ${items("oldObject.spec.?externalIPs")})`,
      message: "a Service must not have externalIPs, with which it could take the traffic of any address",
    },
    {
      expression: `!variables.annotations${loadBalancerName}.hasValue() || (oldObject != null && variables.annotations${loadBalancerName} == oldObject.metadata.?annotations${loadBalancerName}) || ${isClusterWideAuthor}`,
      message:
        "only an administrator may name a Service's load balancer, because that takes over an existing one",
    },
    ownAnnotatedReferences,
  ],
};

const certificateFields = [
  ...["commonName", "dnsNames", "issuerRef", "privateKey", "signatureAlgorithm", "usages", "isCA"],
  ...["secretName", "secretTemplate", "keystores", "additionalOutputFormats", "encodeUsagesInRequest"],
  ...["duration", "renewBefore", "renewBeforePercentage", "renewal", "revisionHistoryLimit"],
];

const certificate: AppKind = {
  hosts: `${items("object.spec.?dnsNames")} + (has(object.spec.commonName) ? [object.spec.commonName] : [])`,
  rules: [
    {
      expression: `${hasOnly("object.spec", certificateFields)} && !object.spec.?isCA.orValue(false) && !${items("object.spec.?usages")}.exists(u, u in ['cert sign', 'crl sign'])`,
      message: "a Certificate must not be a CA, or have other names than dnsNames and commonName",
    },
  ],
};

/** Contour reads both spellings under `tcpproxy`. */
const includedNamespaces = `${items("object.spec.?includes")}.map(i, i.?namespace.orValue('')) + ['include', 'includes'].map(field, object.spec.?tcpproxy[?field].?namespace.orValue(''))`;

const httpProxy: AppKind = {
  // A rollout's placeholder has a name under `.<namespace>.invalid`.
  hosts:
    "has(object.spec.virtualhost) ? [object.spec.virtualhost.fqdn].filter(h, !h.endsWith('.' + request.namespace + '.invalid')) : []",
  rules: [
    {
      expression: `(${includedNamespaces}).all(name, name in ['', request.namespace])`,
      message: "an HTTPProxy must not include one of another namespace",
    },
  ],
};

const canary: AppKind = {
  hosts: items("object.spec.service.?hosts"),
  rules: [
    {
      // For the others, Flagger writes kinds that the policy does not check.
      expression: "object.spec.?provider.orValue('contour').matches('^(contour|kubernetes|gatewayapi:.*)$')",
      message: 'the provider of a Canary must be "gatewayapi:v1", "contour" or "kubernetes"',
    },
  ],
};

/** Those that neither run code in the gateway, nor have it connect to an address of the team's choice. */
const middlewares = [
  ...["addPrefix", "basicAuth", "buffering", "circuitBreaker", "compress", "contentType", "headers"],
  ...["inFlightReq", "ipAllowList", "rateLimit", "redirectRegex", "redirectScheme", "replacePath"],
  ...["replacePathRegex", "retry", "stripPrefix", "stripPrefixRegex"],
];

const middleware: AppKind = {
  rules: [
    {
      expression: `${hasOnly("object.spec", middlewares)} && !object.spec.?rateLimit.?redis.hasValue() || ${isClusterWideAuthor}`,
      message: `only an administrator may add a Middleware with Redis, or of another type than ${middlewares.join(", ")}`,
    },
  ],
};

const weightedServices = items("object.spec.?weighted.?services");

const traefikService: AppKind = {
  rules: [
    { expression: hasOnly("object.spec", ["weighted"]), message: "a TraefikService must be weighted" },
    ownReferences(
      `${weightedServices}.all(s, !(s.name + s.?serversTransport.orValue('')).contains('@') && ${items("s.?middlewares")}.all(m, !m.name.contains('@')))`,
    ),
  ],
};

const selectedNode = "[?'volume.kubernetes.io/selected-node']";

const claim: AppKind = {
  isBuiltIn: true,
  rules: [
    {
      // A provisioner of local volumes starts a pod on that node.
      expression: `!variables.annotations${selectedNode}.hasValue() || (oldObject != null && variables.annotations${selectedNode} == oldObject.metadata.?annotations${selectedNode}) || authorizer.group('').resource('pods').subresource('binding').namespace(request.namespace).check('create').allowed()`,
      message: "only the scheduler selects the node of a PersistentVolumeClaim",
    },
  ],
};

/** `master` is the taint of older kubeadm clusters, and an empty key tolerates every taint. */
const controlPlaneKeys = "['', 'node-role.kubernetes.io/control-plane', 'node-role.kubernetes.io/master']";

/** What an object had before passes, so that a controller can still scale down the pods that a fix replaces. */
function podsAt(path: string): AppKind {
  const [now, before] = [`object.${path}`, `oldObject.${path}`];
  return {
    isBuiltIn: true,
    rules: [
      {
        expression: `!${now}.?nodeName.hasValue() || (oldObject != null && ${now}.?nodeName == ${before}.?nodeName)`,
        message: "a pod must not set nodeName, which bypasses taints. Use a node selector",
      },
      {
        expression: `${items(`${now}.?tolerations`)}.all(t, !(t.?key.orValue('') in ${controlPlaneKeys}) || !(t.?effect.orValue('') in ['', 'NoSchedule']) || (oldObject != null && t in ${items(`${before}.?tolerations`)}))`,
        message: "a pod must not tolerate the taint of the control plane, or all taints",
      },
      {
        expression: `!${now}.?priorityClassName.orValue('').startsWith('system-') || (oldObject != null && ${now}.?priorityClassName == ${before}.?priorityClassName)`,
        message:
          "a pod must not have a system's priority, with which it would preempt the pods of other teams",
      },
    ],
  };
}

// The rules for pods cover those of every operator. Checking templates too lets the preview fail, instead of a rollout that waits.
const controller = podsAt("spec.template.spec");

/** The kinds by API group and resource. */
export const appKinds: Readonly<Record<string, Readonly<Record<string, AppKind>>>> = {
  "": { pods: podsAt("spec"), persistentvolumeclaims: claim, secrets: secret, services: service },
  apps: { deployments: controller, statefulsets: controller, daemonsets: controller },
  batch: { jobs: controller, cronjobs: podsAt("spec.jobTemplate.spec.template.spec") },
  "networking.k8s.io": { ingresses: ingress },
  "gateway.networking.k8s.io": {
    httproutes: route,
    grpcroutes: grpcRoute,
    gateways: gateway,
    referencegrants: {},
  },
  "traefik.io": { middlewares: middleware, traefikservices: traefikService, serverstransports: {} },
  "projectcontour.io": { httpproxies: httpProxy },
  "cert-manager.io": { certificates: certificate },
  "flagger.app": { canaries: canary },
  "postgresql.cnpg.io": { clusters: {}, databases: {}, backups: {}, scheduledbackups: {} },
  "barmancloud.cnpg.io": { objectstores: {} },
  "monitoring.coreos.com": { podmonitors: {}, prometheusrules: {} },
};

/**
 * The API groups whose other kinds can claim hosts too. Some installations add those to the role `edit`, as cert-manager's
 * chart does with Issuers and CertificateRequests.
 */
export const hostGroups: readonly string[] = [
  "gateway.networking.k8s.io",
  "traefik.io",
  "projectcontour.io",
  "cert-manager.io",
  "acme.cert-manager.io",
];
