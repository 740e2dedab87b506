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
apiVersion: batch/v1
kind: CronJob
metadata:
  labels:
    app.kubernetes.io/instance: app
    app.kubernetes.io/managed-by: keelson
    app.kubernetes.io/name: app
    app.kubernetes.io/version: 1.4.2
  name: app
  namespace: shop
spec:
  concurrencyPolicy: Forbid
  failedJobsHistoryLimit: 3
  jobTemplate:
    metadata:
      labels:
        app.kubernetes.io/instance: app
        app.kubernetes.io/managed-by: keelson
        app.kubernetes.io/name: app
        app.kubernetes.io/version: 1.4.2
    spec:
      backoffLimit: 3
      podFailurePolicy:
        rules:
          - action: Ignore
            onPodConditions:
              - status: "True"
                type: DisruptionTarget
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
          restartPolicy: Never
          securityContext:
            runAsNonRoot: true
            seccompProfile:
              type: RuntimeDefault
          serviceAccountName: app
          terminationGracePeriodSeconds: 25
          volumes:
            - emptyDir:
                sizeLimit: 256Mi
              name: tmp
      ttlSecondsAfterFinished: 86400
  schedule: 15 3 * * 1-5
  startingDeadlineSeconds: 300
  successfulJobsHistoryLimit: 1
  timeZone: Etc/UTC
