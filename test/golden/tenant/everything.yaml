apiVersion: v1
kind: Namespace
metadata:
  labels:
    app.kubernetes.io/managed-by: keelson
    keelson.dev/tenant: shop
    pod-security.kubernetes.io/audit: restricted
    pod-security.kubernetes.io/enforce: restricted
    pod-security.kubernetes.io/warn: restricted
    stage: production
  name: shop
---
apiVersion: v1
kind: ResourceQuota
metadata:
  labels:
    app.kubernetes.io/managed-by: keelson
    keelson.dev/tenant: shop
  name: quota
  namespace: shop
spec:
  hard:
    count/jobs.batch: "50"
    limits.memory: 16Gi
    persistentvolumeclaims: "10"
    pods: "40"
    requests.cpu: 8500m
    requests.ephemeral-storage: 50Gi
    requests.memory: 16Gi
    requests.storage: 200Gi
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
        memory: 64Mi
      defaultRequest:
        cpu: 50m
        memory: 64Mi
      max:
        memory: 4Gi
      min:
        cpu: 10m
      type: Container
    - max:
        storage: 100Gi
      min:
        storage: 1Gi
      type: PersistentVolumeClaim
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
  name: edit
  namespace: shop
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: edit
subjects:
  - apiGroup: rbac.authorization.k8s.io
    kind: Group
    name: shop-developers
  - apiGroup: rbac.authorization.k8s.io
    kind: Group
    name: shop-bots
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
apiVersion: v1
kind: Namespace
metadata:
  labels:
    app.kubernetes.io/managed-by: keelson
    keelson.dev/tenant: shop
    pod-security.kubernetes.io/audit: baseline
    pod-security.kubernetes.io/enforce: baseline
    pod-security.kubernetes.io/warn: baseline
    stage: production
  name: shop-batch
---
apiVersion: v1
kind: ResourceQuota
metadata:
  labels:
    app.kubernetes.io/managed-by: keelson
    keelson.dev/tenant: shop
  name: quota
  namespace: shop-batch
spec:
  hard:
    count/jobs.batch: "50"
    requests.cpu: "32"
    requests.nvidia.com/gpu: "2"
---
apiVersion: v1
kind: LimitRange
metadata:
  labels:
    app.kubernetes.io/managed-by: keelson
    keelson.dev/tenant: shop
  name: limits
  namespace: shop-batch
spec:
  limits:
    - default:
        memory: 64Mi
      defaultRequest:
        cpu: 50m
        memory: 64Mi
      max:
        memory: 4Gi
      min:
        cpu: 10m
      type: Container
    - max:
        storage: 100Gi
      min:
        storage: 1Gi
      type: PersistentVolumeClaim
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  labels:
    app.kubernetes.io/managed-by: keelson
    keelson.dev/tenant: shop
  name: default-deny
  namespace: shop-batch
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
  namespace: shop-batch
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
  name: edit
  namespace: shop-batch
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: edit
subjects:
  - apiGroup: rbac.authorization.k8s.io
    kind: Group
    name: shop-developers
  - apiGroup: rbac.authorization.k8s.io
    kind: Group
    name: shop-bots
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  labels:
    app.kubernetes.io/managed-by: keelson
    keelson.dev/tenant: shop
  name: admin
  namespace: shop-batch
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: admin
subjects:
  - apiGroup: rbac.authorization.k8s.io
    kind: Group
    name: shop-leads
