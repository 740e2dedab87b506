apiVersion: v1
kind: Namespace
metadata:
  labels:
    app.kubernetes.io/managed-by: keelson
    keelson.dev/tenant: shop
    pod-security.kubernetes.io/audit: restricted
    pod-security.kubernetes.io/enforce: restricted
    pod-security.kubernetes.io/warn: restricted
  name: shop
---
apiVersion: v1
kind: LimitRange
metadata:
  labels:
    app.kubernetes.io/managed-by: keelson
    keelson.dev/tenant: shop
  name: limits
  namespace: shop
spec:
  limits:
    - default:
        memory: 128Mi
      defaultRequest:
        cpu: 100m
        memory: 128Mi
      type: Container
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  labels:
    app.kubernetes.io/managed-by: keelson
    keelson.dev/tenant: shop
  name: default-deny
  namespace: shop
spec:
  egress:
    - ports:
        - port: 53
          protocol: UDP
        - port: 53
          protocol: TCP
      to:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: kube-system
          podSelector:
            matchLabels:
              k8s-app: kube-dns
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: kube-system
          podSelector:
            matchLabels:
              k8s-app: node-local-dns
        - ipBlock:
            cidr: 169.254.20.10/32
  ingress: []
  podSelector: {}
  policyTypes:
    - Ingress
    - Egress
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  labels:
    app.kubernetes.io/managed-by: keelson
    keelson.dev/tenant: shop
  name: view
  namespace: shop
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: view
subjects:
  - apiGroup: rbac.authorization.k8s.io
    kind: Group
    name: shop-support
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  labels:
    app.kubernetes.io/managed-by: keelson
    keelson.dev/tenant: shop
  name: admin
  namespace: shop
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: admin
subjects:
  - apiGroup: rbac.authorization.k8s.io
    kind: Group
    name: shop-leads
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  labels:
    app.kubernetes.io/managed-by: keelson
    keelson.dev/tenant: shop
  name: edit
  namespace: shop
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: edit
subjects:
  - apiGroup: rbac.authorization.k8s.io
    kind: Group
    name: system:serviceaccounts:keelson-tenant-shop
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  labels:
    app.kubernetes.io/managed-by: keelson
    keelson.dev/tenant: shop
  name: keelson-tenant-view
  namespace: shop
rules:
  - apiGroups:
      - gateway.networking.k8s.io
    resources:
      - httproutes
      - grpcroutes
      - gateways
      - referencegrants
    verbs:
      - get
      - list
      - watch
  - apiGroups:
      - traefik.io
    resources:
      - middlewares
      - traefikservices
      - serverstransports
    verbs:
      - get
      - list
      - watch
  - apiGroups:
      - projectcontour.io
    resources:
      - httpproxies
    verbs:
      - get
      - list
      - watch
  - apiGroups:
      - cert-manager.io
    resources:
      - certificates
    verbs:
      - get
      - list
      - watch
  - apiGroups:
      - flagger.app
    resources:
      - canaries
    verbs:
      - get
      - list
      - watch
  - apiGroups:
      - postgresql.cnpg.io
    resources:
      - clusters
      - databases
      - backups
      - scheduledbackups
    verbs:
      - get
      - list
      - watch
  - apiGroups:
      - barmancloud.cnpg.io
    resources:
      - objectstores
    verbs:
      - get
      - list
      - watch
  - apiGroups:
      - monitoring.coreos.com
    resources:
      - podmonitors
      - prometheusrules
    verbs:
      - get
      - list
      - watch
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  labels:
    app.kubernetes.io/managed-by: keelson
    keelson.dev/tenant: shop
  name: keelson-tenant-shop
spec:
  matchConditions:
    - expression: oldObject == null || object.?spec != oldObject.?spec || object.?data != oldObject.?data || object.metadata.?annotations != oldObject.metadata.?annotations
      name: changed
  matchConstraints:
    namespaceSelector:
      matchExpressions:
        - key: kubernetes.io/metadata.name
          operator: In
          values:
            - shop
    resourceRules:
      - apiGroups:
          - ""
        apiVersions:
          - "*"
        operations:
          - CREATE
          - UPDATE
        resources:
          - pods
          - persistentvolumeclaims
          - secrets
          - services
      - apiGroups:
          - apps
        apiVersions:
          - "*"
        operations:
          - CREATE
          - UPDATE
        resources:
          - deployments
          - statefulsets
          - daemonsets
      - apiGroups:
          - batch
        apiVersions:
          - "*"
        operations:
          - CREATE
          - UPDATE
        resources:
          - jobs
          - cronjobs
      - apiGroups:
          - networking.k8s.io
        apiVersions:
          - "*"
        operations:
          - CREATE
          - UPDATE
        resources:
          - ingresses
      - apiGroups:
          - flagger.app
        apiVersions:
          - "*"
        operations:
          - CREATE
          - UPDATE
        resources:
          - canaries
      - apiGroups:
          - gateway.networking.k8s.io
          - traefik.io
          - projectcontour.io
          - cert-manager.io
          - acme.cert-manager.io
        apiVersions:
          - "*"
        operations:
          - CREATE
          - UPDATE
        resources:
          - "*"
  validations:
    - expression: size(variables.foreign) == 0
      message: 'Tenant "shop" does not have this host: its hosts are shop.example.com, *.shop.example.com'
      messageExpression: "'Tenant \"shop\" cannot claim ' + variables.foreign.map(h, h == '*' ? 'every host' : h).join(', ') + ': its hosts are shop.example.com, *.shop.example.com'"
      reason: Forbidden
    - expression: '!(variables.resource in ["/pods"]) || (!object.spec.?nodeName.hasValue() || (oldObject != null && object.spec.?nodeName == oldObject.spec.?nodeName))'
      message: a pod must not set nodeName, which bypasses taints. Use a node selector
      reason: Forbidden
    - expression: "!(variables.resource in [\"/pods\"]) || (object.spec.?tolerations.orValue([]).all(t, !(t.?key.orValue('') in ['', 'node-role.kubernetes.io/control-plane', 'node-role.kubernetes.io/master']) || !(t.?effect.orValue('') in ['', 'NoSchedule']) || (oldObject != null && t in oldObject.spec.?tolerations.orValue([]))))"
      message: a pod must not tolerate the taint of the control plane, or all taints
      reason: Forbidden
    - expression: "!(variables.resource in [\"/pods\"]) || (!object.spec.?priorityClassName.orValue('').startsWith('system-') || (oldObject != null && object.spec.?priorityClassName == oldObject.spec.?priorityClassName))"
      message: a pod must not have a system's priority, with which it would preempt the pods of other teams
      reason: Forbidden
    - expression: "!(variables.resource in [\"/persistentvolumeclaims\"]) || (!variables.annotations[?'volume.kubernetes.io/selected-node'].hasValue() || (oldObject != null && variables.annotations[?'volume.kubernetes.io/selected-node'] == oldObject.metadata.?annotations[?'volume.kubernetes.io/selected-node']) || authorizer.group('').resource('pods').subresource('binding').namespace(request.namespace).check('create').allowed())"
      message: only the scheduler selects the node of a PersistentVolumeClaim
      reason: Forbidden
    - expression: "!(variables.resource in [\"/secrets\"]) || (!object.metadata.name.endsWith('-tls') || !object.?data[?'tls.crt'].hasValue() || (oldObject != null && object.?data[?'tls.crt'] == oldObject.?data[?'tls.crt']) || authorizer.group(request.resource.group).resource(request.resource.resource).check('create').allowed())"
      message: the gateway serves the certificates in Secrets whose names end in "-tls", so only cert-manager and administrators write them
      reason: Forbidden
    - expression: '!(variables.resource in ["/services"]) || (object.spec.?externalIPs.orValue([]).all(ip, oldObject != null && ip in oldObject.spec.?externalIPs.orValue([])))'
      message: a Service must not have externalIPs, with which it could take the traffic of any address
      reason: Forbidden
    - expression: "!(variables.resource in [\"/services\"]) || (!variables.annotations[?'load-balancer.hetzner.cloud/name'].hasValue() || (oldObject != null && variables.annotations[?'load-balancer.hetzner.cloud/name'] == oldObject.metadata.?annotations[?'load-balancer.hetzner.cloud/name']) || authorizer.group(request.resource.group).resource(request.resource.resource).check('create').allowed())"
      message: only an administrator may name a Service's load balancer, because that takes over an existing one
      reason: Forbidden
    - expression: "!(variables.resource in [\"/services\",\"networking.k8s.io/ingresses\"]) || (variables.annotations.all(key, !key.startsWith('traefik.ingress.kubernetes.io/') || variables.annotations[key].split(',').all(name, !name.contains('@') || (name.trim().startsWith(request.namespace + '-') && name.trim().endsWith('@kubernetescrd')))))"
      message: an annotation of Traefik must name an object of its own namespace, as "<namespace>-<name>@kubernetescrd"
      reason: Forbidden
    - expression: '!(variables.resource in ["apps/deployments","apps/statefulsets","apps/daemonsets","batch/jobs"]) || (!object.spec.template.spec.?nodeName.hasValue() || (oldObject != null && object.spec.template.spec.?nodeName == oldObject.spec.template.spec.?nodeName))'
      message: a pod must not set nodeName, which bypasses taints. Use a node selector
      reason: Forbidden
    - expression: "!(variables.resource in [\"apps/deployments\",\"apps/statefulsets\",\"apps/daemonsets\",\"batch/jobs\"]) || (object.spec.template.spec.?tolerations.orValue([]).all(t, !(t.?key.orValue('') in ['', 'node-role.kubernetes.io/control-plane', 'node-role.kubernetes.io/master']) || !(t.?effect.orValue('') in ['', 'NoSchedule']) || (oldObject != null && t in oldObject.spec.template.spec.?tolerations.orValue([]))))"
      message: a pod must not tolerate the taint of the control plane, or all taints
      reason: Forbidden
    - expression: "!(variables.resource in [\"apps/deployments\",\"apps/statefulsets\",\"apps/daemonsets\",\"batch/jobs\"]) || (!object.spec.template.spec.?priorityClassName.orValue('').startsWith('system-') || (oldObject != null && object.spec.template.spec.?priorityClassName == oldObject.spec.template.spec.?priorityClassName))"
      message: a pod must not have a system's priority, with which it would preempt the pods of other teams
      reason: Forbidden
    - expression: '!(variables.resource in ["batch/cronjobs"]) || (!object.spec.jobTemplate.spec.template.spec.?nodeName.hasValue() || (oldObject != null && object.spec.jobTemplate.spec.template.spec.?nodeName == oldObject.spec.jobTemplate.spec.template.spec.?nodeName))'
      message: a pod must not set nodeName, which bypasses taints. Use a node selector
      reason: Forbidden
    - expression: "!(variables.resource in [\"batch/cronjobs\"]) || (object.spec.jobTemplate.spec.template.spec.?tolerations.orValue([]).all(t, !(t.?key.orValue('') in ['', 'node-role.kubernetes.io/control-plane', 'node-role.kubernetes.io/master']) || !(t.?effect.orValue('') in ['', 'NoSchedule']) || (oldObject != null && t in oldObject.spec.jobTemplate.spec.template.spec.?tolerations.orValue([]))))"
      message: a pod must not tolerate the taint of the control plane, or all taints
      reason: Forbidden
    - expression: "!(variables.resource in [\"batch/cronjobs\"]) || (!object.spec.jobTemplate.spec.template.spec.?priorityClassName.orValue('').startsWith('system-') || (oldObject != null && object.spec.jobTemplate.spec.template.spec.?priorityClassName == oldObject.spec.jobTemplate.spec.template.spec.?priorityClassName))"
      message: a pod must not have a system's priority, with which it would preempt the pods of other teams
      reason: Forbidden
    - expression: "!(variables.resource in [\"networking.k8s.io/ingresses\"]) || (object.spec.?rules.orValue([]).all(r, r.?http.?paths.orValue([]).all(p, !p.?path.orValue('').contains('`'))))"
      message: a path or another match must not contain a backtick
      reason: Forbidden
    - expression: "!(variables.resource in [\"networking.k8s.io/ingresses\"]) || (variables.annotations.all(key, !key.lowerAscii().contains('pathmatcher') || variables.annotations[key].matches('^[A-Za-z]+$')))"
      message: the annotation router.pathmatcher must be the name of a matcher
      reason: Forbidden
    - expression: "!(variables.resource in [\"networking.k8s.io/ingresses\"]) || (object.spec.?tls.orValue([]).all(t, !has(t.secretName) || t.secretName.endsWith('-tls')))"
      message: a certificate can name any host, so the name of its Secret must end in "-tls", which marks those of cert-manager and administrators
      reason: Forbidden
    - expression: "!(variables.resource in [\"gateway.networking.k8s.io/httproutes\",\"gateway.networking.k8s.io/grpcroutes\"]) || (object.spec.?rules.orValue([]).all(r, r.?matches.orValue([]).all(m, !m.?path.?value.orValue('').contains('`') && (m.?headers.orValue([]) + m.?queryParams.orValue([])).all(h, !(h.name + h.value).contains('`')))))"
      message: a path or another match must not contain a backtick
      reason: Forbidden
    - expression: "!(variables.resource in [\"gateway.networking.k8s.io/httproutes\",\"gateway.networking.k8s.io/grpcroutes\"]) || (object.spec.?rules.orValue([]).all(r, r.?filters.orValue([]).all(f, !f.?extensionRef.?name.orValue('').contains('@')) && r.?backendRefs.orValue([]).all(b, !b.name.contains('@') && b.?filters.orValue([]).all(f, !f.?extensionRef.?name.orValue('').contains('@')))))"
      message: the name of a backend or filter must not contain "@"
      reason: Forbidden
    - expression: "!(variables.resource in [\"gateway.networking.k8s.io/grpcroutes\"]) || (object.spec.?rules.orValue([]).all(r, r.?matches.orValue([]).all(m, !(m.?method.?service.orValue('') + m.?method.?method.orValue('')).contains('`'))))"
      message: a path or another match must not contain a backtick
      reason: Forbidden
    - expression: '!(variables.resource in ["gateway.networking.k8s.io/gateways"]) || (!has(object.spec.addresses))'
      message: a Gateway must not choose its address
      reason: Forbidden
    - expression: "!(variables.resource in [\"gateway.networking.k8s.io/gateways\"]) || (object.spec.listeners.all(l, l.?tls.?certificateRefs.orValue([]).all(c, c.name.endsWith('-tls'))))"
      message: a certificate can name any host, so the name of its Secret must end in "-tls", which marks those of cert-manager and administrators
      reason: Forbidden
    - expression: "!(variables.resource in [\"traefik.io/middlewares\"]) || (object.spec.all(field, field in [\"addPrefix\",\"basicAuth\",\"buffering\",\"circuitBreaker\",\"compress\",\"contentType\",\"headers\",\"inFlightReq\",\"ipAllowList\",\"rateLimit\",\"redirectRegex\",\"redirectScheme\",\"replacePath\",\"replacePathRegex\",\"retry\",\"stripPrefix\",\"stripPrefixRegex\"]) && !object.spec.?rateLimit.?redis.hasValue() || authorizer.group(request.resource.group).resource(request.resource.resource).check('create').allowed())"
      message: only an administrator may add a Middleware with Redis, or of another type than addPrefix, basicAuth, buffering, circuitBreaker, compress, contentType, headers, inFlightReq, ipAllowList, rateLimit, redirectRegex, redirectScheme, replacePath, replacePathRegex, retry, stripPrefix, stripPrefixRegex
      reason: Forbidden
    - expression: '!(variables.resource in ["traefik.io/traefikservices"]) || (object.spec.all(field, field in ["weighted"]))'
      message: a TraefikService must be weighted
      reason: Forbidden
    - expression: "!(variables.resource in [\"traefik.io/traefikservices\"]) || (object.spec.?weighted.?services.orValue([]).all(s, !(s.name + s.?serversTransport.orValue('')).contains('@') && s.?middlewares.orValue([]).all(m, !m.name.contains('@'))))"
      message: the name of a backend or filter must not contain "@"
      reason: Forbidden
    - expression: "!(variables.resource in [\"projectcontour.io/httpproxies\"]) || ((object.spec.?includes.orValue([]).map(i, i.?namespace.orValue('')) + ['include', 'includes'].map(field, object.spec.?tcpproxy[?field].?namespace.orValue(''))).all(name, name in ['', request.namespace]))"
      message: an HTTPProxy must not include one of another namespace
      reason: Forbidden
    - expression: "!(variables.resource in [\"cert-manager.io/certificates\"]) || (object.spec.all(field, field in [\"commonName\",\"dnsNames\",\"issuerRef\",\"privateKey\",\"signatureAlgorithm\",\"usages\",\"isCA\",\"secretName\",\"secretTemplate\",\"keystores\",\"additionalOutputFormats\",\"encodeUsagesInRequest\",\"duration\",\"renewBefore\",\"renewBeforePercentage\",\"renewal\",\"revisionHistoryLimit\"]) && !object.spec.?isCA.orValue(false) && !object.spec.?usages.orValue([]).exists(u, u in ['cert sign', 'crl sign']))"
      message: a Certificate must not be a CA, or have other names than dnsNames and commonName
      reason: Forbidden
    - expression: "!(variables.resource in [\"flagger.app/canaries\"]) || (object.spec.?provider.orValue('contour').matches('^(contour|kubernetes|gatewayapi:.*)$'))"
      message: the provider of a Canary must be "gatewayapi:v1", "contour" or "kubernetes"
      reason: Forbidden
    - expression: variables.resource in ["gateway.networking.k8s.io/httproutes","gateway.networking.k8s.io/grpcroutes","gateway.networking.k8s.io/gateways","gateway.networking.k8s.io/referencegrants","traefik.io/middlewares","traefik.io/traefikservices","traefik.io/serverstransports","projectcontour.io/httpproxies","cert-manager.io/certificates"] || !(request.resource.group in ["gateway.networking.k8s.io","traefik.io","projectcontour.io","cert-manager.io","acme.cert-manager.io"]) || authorizer.group(request.resource.group).resource(request.resource.resource).check('create').allowed()
      message: this kind can claim any host, so only an administrator may write it
      reason: Forbidden
  variables:
    - expression: request.resource.group + '/' + request.resource.resource
      name: resource
    - expression: object.metadata.?annotations.orValue({})
      name: annotations
    - expression: |-
        variables.resource == 'networking.k8s.io/ingresses' ? dyn(object.spec.?rules.orValue([]).map(r, r.?host.orValue('*')) + (has(object.spec.defaultBackend) ? ['*'] : []) + object.spec.?tls.orValue([]).map(t, t.?hosts.orValue([]).join(',')).join(',').split(',').filter(h, h != '')) :
        variables.resource == 'gateway.networking.k8s.io/httproutes' ? dyn(size(object.spec.?hostnames.orValue([])) > 0 ? object.spec.hostnames : !has(object.spec.useDefaultGateways) && object.spec.?parentRefs.orValue([]).all(p, p.?kind.orValue('') == 'Service') ? [] : ['*']) :
        variables.resource == 'gateway.networking.k8s.io/grpcroutes' ? dyn(size(object.spec.?hostnames.orValue([])) > 0 ? object.spec.hostnames : !has(object.spec.useDefaultGateways) && object.spec.?parentRefs.orValue([]).all(p, p.?kind.orValue('') == 'Service') ? [] : ['*']) :
        variables.resource == 'gateway.networking.k8s.io/gateways' ? dyn(object.spec.listeners.map(l, l.?hostname.orValue('*'))) :
        variables.resource == 'projectcontour.io/httpproxies' ? dyn(has(object.spec.virtualhost) ? [object.spec.virtualhost.fqdn].filter(h, !h.endsWith('.' + request.namespace + '.invalid')) : []) :
        variables.resource == 'cert-manager.io/certificates' ? dyn(object.spec.?dnsNames.orValue([]) + (has(object.spec.commonName) ? [object.spec.commonName] : [])) :
        variables.resource == 'flagger.app/canaries' ? dyn(object.spec.service.?hosts.orValue([])) :
        dyn([])
      name: hosts
    - expression: (variables.hosts + variables.annotations.filter(key, key.matches('^external-dns[.].*hostname$')).map(key, variables.annotations[key]).join(',').split(',').map(h, h.trim().findAll('^.*[^.]').join()).filter(h, h != '')).filter(h, !(h.matches('^([*][.])?[a-z0-9.-]+$') && (h == 'shop.example.com' || h.endsWith('.shop.example.com'))))
      name: foreign
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  labels:
    app.kubernetes.io/managed-by: keelson
    keelson.dev/tenant: shop
  name: keelson-tenant-shop
spec:
  policyName: keelson-tenant-shop
  validationActions:
    - Deny
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  labels:
    app.kubernetes.io/managed-by: keelson
    keelson.dev/tenant: shop
  name: keelson-tenant-view
  namespace: shop
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: keelson-tenant-view
subjects:
  - apiGroup: rbac.authorization.k8s.io
    kind: Group
    name: shop-support
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  labels:
    app.kubernetes.io/managed-by: keelson
    keelson.dev/tenant: shop
  name: keelson-tenant-edit
  namespace: shop
rules:
  - apiGroups:
      - gateway.networking.k8s.io
    resources:
      - httproutes
      - grpcroutes
      - gateways
      - referencegrants
    verbs:
      - get
      - list
      - watch
      - create
      - update
      - patch
      - delete
  - apiGroups:
      - traefik.io
    resources:
      - middlewares
      - traefikservices
      - serverstransports
    verbs:
      - get
      - list
      - watch
      - create
      - update
      - patch
      - delete
  - apiGroups:
      - projectcontour.io
    resources:
      - httpproxies
    verbs:
      - get
      - list
      - watch
      - create
      - update
      - patch
      - delete
  - apiGroups:
      - cert-manager.io
    resources:
      - certificates
    verbs:
      - get
      - list
      - watch
      - create
      - update
      - patch
      - delete
  - apiGroups:
      - flagger.app
    resources:
      - canaries
    verbs:
      - get
      - list
      - watch
      - create
      - update
      - patch
      - delete
  - apiGroups:
      - postgresql.cnpg.io
    resources:
      - clusters
      - databases
      - backups
      - scheduledbackups
    verbs:
      - get
      - list
      - watch
      - create
      - update
      - patch
      - delete
  - apiGroups:
      - barmancloud.cnpg.io
    resources:
      - objectstores
    verbs:
      - get
      - list
      - watch
      - create
      - update
      - patch
      - delete
  - apiGroups:
      - monitoring.coreos.com
    resources:
      - podmonitors
      - prometheusrules
    verbs:
      - get
      - list
      - watch
      - create
      - update
      - patch
      - delete
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  labels:
    app.kubernetes.io/managed-by: keelson
    keelson.dev/tenant: shop
  name: keelson-tenant-edit
  namespace: shop
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: keelson-tenant-edit
subjects:
  - apiGroup: rbac.authorization.k8s.io
    kind: Group
    name: system:serviceaccounts:keelson-tenant-shop
  - apiGroup: rbac.authorization.k8s.io
    kind: Group
    name: shop-leads
---
apiVersion: v1
kind: Namespace
metadata:
  annotations:
    keelson.dev/when-deleted: Delete
  labels:
    app.kubernetes.io/managed-by: keelson
    keelson.dev/tenant: shop
    pod-security.kubernetes.io/audit: restricted
    pod-security.kubernetes.io/enforce: restricted
    pod-security.kubernetes.io/warn: restricted
  name: keelson-tenant-shop
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  labels:
    app.kubernetes.io/managed-by: keelson
    keelson.dev/tenant: shop
  name: keelson-tenant-shop
rules:
  - apiGroups:
      - ""
    resourceNames:
      - kube-system
    resources:
      - namespaces
    verbs:
      - get
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  labels:
    app.kubernetes.io/managed-by: keelson
    keelson.dev/tenant: shop
  name: keelson-tenant-shop
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: keelson-tenant-shop
subjects:
  - apiGroup: rbac.authorization.k8s.io
    kind: Group
    name: shop-support
  - apiGroup: rbac.authorization.k8s.io
    kind: Group
    name: system:serviceaccounts:keelson-tenant-shop
  - apiGroup: rbac.authorization.k8s.io
    kind: Group
    name: shop-leads
