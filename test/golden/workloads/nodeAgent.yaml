apiVersion: v1
kind: ServiceAccount
metadata:
  labels:
    app.kubernetes.io/instance: app
    app.kubernetes.io/managed-by: keelson
    app.kubernetes.io/name: app
  name: app
  namespace: shop
automountServiceAccountToken: false
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  labels:
    app.kubernetes.io/instance: app
    app.kubernetes.io/managed-by: keelson
    app.kubernetes.io/name: app
  name: app
  namespace: shop
spec:
  egress:
    - {}
  ingress: []
  podSelector:
    matchLabels:
      app.kubernetes.io/name: app
  policyTypes:
    - Ingress
    - Egress
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  labels:
    app.kubernetes.io/instance: app
    app.kubernetes.io/managed-by: keelson
    app.kubernetes.io/name: app
    app.kubernetes.io/version: 1.4.2
  name: app
  namespace: shop
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: app
  template:
    metadata:
      labels:
        app.kubernetes.io/instance: app
        app.kubernetes.io/managed-by: keelson
        app.kubernetes.io/name: app
        app.kubernetes.io/version: 1.4.2
    spec:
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
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: app
      terminationGracePeriodSeconds: 25
      tolerations:
        - operator: Exists
      volumes:
        - emptyDir:
            sizeLimit: 256Mi
          name: tmp
  updateStrategy:
    rollingUpdate:
      maxUnavailable: 10%
    type: RollingUpdate
