apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
  labels:
    app.kubernetes.io/instance: uploads
    app.kubernetes.io/managed-by: keelson
    app.kubernetes.io/name: uploads
  name: uploads
  namespace: shop
spec:
  accessModes:
    - ReadWriteMany
  resources:
    requests:
      storage: 50Gi
  storageClassName: efs
---
apiVersion: v1
kind: ServiceAccount
metadata:
  labels:
    app.kubernetes.io/instance: thumbnails
    app.kubernetes.io/managed-by: keelson
    app.kubernetes.io/name: thumbnails
  name: thumbnails
  namespace: shop
automountServiceAccountToken: false
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  labels:
    app.kubernetes.io/instance: thumbnails
    app.kubernetes.io/managed-by: keelson
    app.kubernetes.io/name: thumbnails
  name: thumbnails
  namespace: shop
spec:
  egress:
    - {}
  ingress: []
  podSelector:
    matchLabels:
      app.kubernetes.io/name: thumbnails
  policyTypes:
    - Ingress
    - Egress
---
apiVersion: apps/v1
kind: Deployment
metadata:
  labels:
    app.kubernetes.io/instance: thumbnails
    app.kubernetes.io/managed-by: keelson
    app.kubernetes.io/name: thumbnails
    app.kubernetes.io/version: 1.4.2
  name: thumbnails
  namespace: shop
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: thumbnails
  strategy:
    rollingUpdate:
      maxSurge: 25%
      maxUnavailable: 0
    type: RollingUpdate
  template:
    metadata:
      labels:
        app.kubernetes.io/instance: thumbnails
        app.kubernetes.io/managed-by: keelson
        app.kubernetes.io/name: thumbnails
        app.kubernetes.io/version: 1.4.2
    spec:
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - podAffinityTerm:
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: thumbnails
                matchLabelKeys:
                  - pod-template-hash
                topologyKey: kubernetes.io/hostname
              weight: 100
      automountServiceAccountToken: false
      containers:
        - env:
            - name: TMPDIR
              value: /tmp
            - name: TEMP
              value: /dev/shm
          image: ghcr.io/acme/app:1.4.2
          imagePullPolicy: IfNotPresent
          name: app
          resources:
            limits:
              memory: 128Mi
            requests:
              cpu: 100m
              memory: 128Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - mountPath: /tmp
              name: tmp
            - mountPath: /uploads
              name: uploads
              readOnly: true
            - mountPath: /old
              name: old
      enableServiceLinks: false
      securityContext:
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: thumbnails
      terminationGracePeriodSeconds: 25
      topologySpreadConstraints:
        - labelSelector:
            matchLabels:
              app.kubernetes.io/name: thumbnails
          matchLabelKeys:
            - pod-template-hash
          maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
      volumes:
        - emptyDir:
            sizeLimit: 256Mi
          name: tmp
        - name: uploads
          persistentVolumeClaim:
            claimName: uploads
            readOnly: true
        - name: old
          persistentVolumeClaim:
            claimName: archive
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  labels:
    app.kubernetes.io/instance: thumbnails
    app.kubernetes.io/managed-by: keelson
    app.kubernetes.io/name: thumbnails
  name: thumbnails
  namespace: shop
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: thumbnails
  unhealthyPodEvictionPolicy: AlwaysAllow
---
apiVersion: v1
kind: ServiceAccount
metadata:
  labels:
    app.kubernetes.io/instance: index
    app.kubernetes.io/managed-by: keelson
    app.kubernetes.io/name: index
  name: index
  namespace: shop
automountServiceAccountToken: false
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  labels:
    app.kubernetes.io/instance: index
    app.kubernetes.io/managed-by: keelson
    app.kubernetes.io/name: index
  name: index
  namespace: shop
spec:
  egress:
    - {}
  ingress: []
  podSelector:
    matchLabels:
      app.kubernetes.io/name: index
  policyTypes:
    - Ingress
    - Egress
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  annotations:
    keelson.dev/when-deleted: Delete
  labels:
    app.kubernetes.io/instance: index
    app.kubernetes.io/managed-by: keelson
    app.kubernetes.io/name: index
  name: index-data
  namespace: shop
spec:
  accessModes:
    - ReadWriteOnce
  resources:
    requests:
      storage: 5Gi
  storageClassName: gp3
---
apiVersion: apps/v1
kind: Deployment
metadata:
  labels:
    app.kubernetes.io/instance: index
    app.kubernetes.io/managed-by: keelson
    app.kubernetes.io/name: index
    app.kubernetes.io/version: 1.4.2
  name: index
  namespace: shop
spec:
  replicas: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: index
  strategy:
    type: Recreate
  template:
    metadata:
      labels:
        app.kubernetes.io/instance: index
        app.kubernetes.io/managed-by: keelson
        app.kubernetes.io/name: index
        app.kubernetes.io/version: 1.4.2
    spec:
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - podAffinityTerm:
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: index
                matchLabelKeys:
                  - pod-template-hash
                topologyKey: kubernetes.io/hostname
              weight: 100
      automountServiceAccountToken: false
      containers:
        - env:
            - name: TMPDIR
              value: /tmp
            - name: TEMP
              value: /dev/shm
          image: ghcr.io/acme/app:1.4.2
          imagePullPolicy: IfNotPresent
          name: app
          resources:
            limits:
              memory: 128Mi
            requests:
              cpu: 100m
              memory: 128Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - mountPath: /tmp
              name: tmp
            - mountPath: /data
              name: data
      enableServiceLinks: false
      securityContext:
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: index
      terminationGracePeriodSeconds: 25
      topologySpreadConstraints:
        - labelSelector:
            matchLabels:
              app.kubernetes.io/name: index
          matchLabelKeys:
            - pod-template-hash
          maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
      volumes:
        - emptyDir:
            sizeLimit: 256Mi
          name: tmp
        - name: data
          persistentVolumeClaim:
            claimName: index-data
