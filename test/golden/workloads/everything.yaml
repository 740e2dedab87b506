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
kind: Deployment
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
  strategy:
    rollingUpdate:
      maxSurge: 25%
      maxUnavailable: 0
    type: RollingUpdate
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
              ephemeral-storage: 1Gi
              memory: 4Gi
              nvidia.com/gpu: 1
            requests:
              cpu: "2"
              ephemeral-storage: 1Gi
              memory: 4Gi
              nvidia.com/gpu: 1
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - mountPath: /tmp
              name: tmp
            - mountPath: /var/cache/app
              name: shared-0
        - env:
            - name: TMPDIR
              value: /tmp
            - name: TEMP
              value: /dev/shm
          image: ghcr.io/acme/side:2.0.0
          imagePullPolicy: IfNotPresent
          name: logs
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
              name: tmp-logs
            - mountPath: /var/cache/app
              name: shared-0
      enableServiceLinks: false
      initContainers:
        - env:
            - name: TMPDIR
              value: /tmp
            - name: TEMP
              value: /dev/shm
          image: ghcr.io/acme/side:2.0.0
          imagePullPolicy: IfNotPresent
          name: proxy
          ports:
            - containerPort: 9901
              name: admin
              protocol: TCP
          readinessProbe:
            failureThreshold: 3
            httpGet:
              path: /r
              port: admin
            periodSeconds: 5
            timeoutSeconds: 3
          resources:
            limits:
              memory: 128Mi
            requests:
              cpu: 100m
              memory: 128Mi
          restartPolicy: Always
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - mountPath: /tmp
              name: tmp-proxy
            - mountPath: /var/cache/app
              name: shared-0
        - command:
            - /migrate
          env:
            - name: TMPDIR
              value: /tmp
            - name: TEMP
              value: /dev/shm
          image: ghcr.io/acme/side:2.0.0
          imagePullPolicy: IfNotPresent
          name: migrate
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
              name: tmp-migrate
            - mountPath: /var/cache/app
              name: shared-0
      nodeSelector:
        kubernetes.io/arch: amd64
      priorityClassName: important
      securityContext:
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: app
      terminationGracePeriodSeconds: 120
      tolerations:
        - key: gpu
          operator: Exists
      topologySpreadConstraints:
        - labelSelector:
            matchLabels:
              app.kubernetes.io/name: app
          matchLabelKeys:
            - pod-template-hash
          maxSkew: 1
          nodeTaintsPolicy: Honor
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
        - labelSelector:
            matchLabels:
              app.kubernetes.io/name: app
          matchLabelKeys:
            - pod-template-hash
          maxSkew: 1
          nodeTaintsPolicy: Honor
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: DoNotSchedule
      volumes:
        - emptyDir:
            sizeLimit: 1Gi
          name: tmp
        - emptyDir:
            sizeLimit: 256Mi
          name: tmp-proxy
        - emptyDir:
            sizeLimit: 256Mi
          name: tmp-migrate
        - emptyDir:
            sizeLimit: 256Mi
          name: tmp-logs
        - emptyDir:
            sizeLimit: 1Gi
          name: shared-0
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  labels:
    app.kubernetes.io/instance: app
    app.kubernetes.io/managed-by: keelson
    app.kubernetes.io/name: app
  name: app
  namespace: shop
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: app
  unhealthyPodEvictionPolicy: AlwaysAllow
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  labels:
    app.kubernetes.io/instance: app
    app.kubernetes.io/managed-by: keelson
    app.kubernetes.io/name: app
  name: app
  namespace: shop
spec:
  behavior:
    scaleDown:
      stabilizationWindowSeconds: 60
  maxReplicas: 9
  metrics:
    - resource:
        name: cpu
        target:
          averageUtilization: 60
          type: Utilization
      type: Resource
    - resource:
        name: memory
        target:
          averageUtilization: 80
          type: Utilization
      type: Resource
    - external:
        metric:
          name: queue_length
          selector:
            matchLabels:
              queue: a
        target:
          averageValue: "5"
          type: AverageValue
      type: External
  minReplicas: 3
  scaleTargetRef:
    apiVersion: apps/v1
    kind: Deployment
    name: app
