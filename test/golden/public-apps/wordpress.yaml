apiVersion: v1
kind: Secret
metadata:
  labels:
    app.kubernetes.io/instance: mysql-pass
    app.kubernetes.io/managed-by: keelson
    app.kubernetes.io/name: mysql-pass
  name: mysql-pass-028afc33
  namespace: wordpress
immutable: true
stringData:
  password: b
---
apiVersion: v1
kind: ServiceAccount
metadata:
  labels:
    app.kubernetes.io/instance: wordpress-mysql
    app.kubernetes.io/managed-by: keelson
    app.kubernetes.io/name: wordpress-mysql
  name: wordpress-mysql
  namespace: wordpress
automountServiceAccountToken: false
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  labels:
    app.kubernetes.io/instance: wordpress-mysql
    app.kubernetes.io/managed-by: keelson
    app.kubernetes.io/name: wordpress-mysql
  name: wordpress-mysql
  namespace: wordpress
spec:
  egress:
    - {}
  ingress:
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: wordpress-mysql
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: wordpress
      ports:
        - port: 3306
          protocol: TCP
  podSelector:
    matchLabels:
      app.kubernetes.io/name: wordpress-mysql
  policyTypes:
    - Ingress
    - Egress
---
apiVersion: v1
kind: Service
metadata:
  labels:
    app.kubernetes.io/instance: wordpress-mysql
    app.kubernetes.io/managed-by: keelson
    app.kubernetes.io/name: wordpress-mysql
  name: wordpress-mysql
  namespace: wordpress
spec:
  ports:
    - name: mysql
      port: 3306
      protocol: TCP
      targetPort: mysql
  selector:
    app.kubernetes.io/name: wordpress-mysql
  type: ClusterIP
---
apiVersion: v1
kind: Service
metadata:
  labels:
    app.kubernetes.io/instance: wordpress-mysql
    app.kubernetes.io/managed-by: keelson
    app.kubernetes.io/name: wordpress-mysql
  name: wordpress-mysql-peers
  namespace: wordpress
spec:
  clusterIP: None
  ports:
    - name: mysql
      port: 3306
      protocol: TCP
      targetPort: mysql
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: wordpress-mysql
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  labels:
    app.kubernetes.io/instance: wordpress-mysql
    app.kubernetes.io/managed-by: keelson
    app.kubernetes.io/name: wordpress-mysql
    app.kubernetes.io/version: "8.0"
  name: wordpress-mysql
  namespace: wordpress
spec:
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  replicas: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: wordpress-mysql
  serviceName: wordpress-mysql-peers
  template:
    metadata:
      labels:
        app.kubernetes.io/instance: wordpress-mysql
        app.kubernetes.io/managed-by: keelson
        app.kubernetes.io/name: wordpress-mysql
        app.kubernetes.io/version: "8.0"
    spec:
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - podAffinityTerm:
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: wordpress-mysql
                topologyKey: kubernetes.io/hostname
              weight: 100
      automountServiceAccountToken: false
      containers:
        - env:
            - name: MYSQL_ROOT_PASSWORD
              valueFrom:
                secretKeyRef:
                  key: password
                  name: mysql-pass-028afc33
            - name: MYSQL_DATABASE
              value: wordpress
            - name: MYSQL_USER
              value: wordpress
            - name: MYSQL_PASSWORD
              valueFrom:
                secretKeyRef:
                  key: password
                  name: mysql-pass-028afc33
            - name: TMPDIR
              value: /tmp
            - name: TEMP
              value: /dev/shm
          image: mysql:8.0
          imagePullPolicy: IfNotPresent
          lifecycle:
            preStop:
              sleep:
                seconds: 5
          name: app
          ports:
            - containerPort: 3306
              name: mysql
              protocol: TCP
          readinessProbe:
            failureThreshold: 3
            periodSeconds: 5
            tcpSocket:
              port: mysql
            timeoutSeconds: 3
          resources:
            limits:
              memory: 1Gi
            requests:
              cpu: 250m
              memory: 1Gi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: true
            runAsUser: 999
          volumeMounts:
            - mountPath: /tmp
              name: tmp
            - mountPath: /var/run/mysqld
              name: shared-0
            - mountPath: /var/lib/mysql
              name: data
      enableServiceLinks: false
      securityContext:
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: wordpress-mysql
      terminationGracePeriodSeconds: 30
      topologySpreadConstraints:
        - labelSelector:
            matchLabels:
              app.kubernetes.io/name: wordpress-mysql
          maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
      volumes:
        - emptyDir:
            sizeLimit: 256Mi
          name: tmp
        - emptyDir:
            sizeLimit: 256Mi
          name: shared-0
  updateStrategy:
    type: RollingUpdate
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes:
          - ReadWriteOnce
        resources:
          requests:
            storage: 20Gi
---
apiVersion: v1
kind: ServiceAccount
metadata:
  labels:
    app.kubernetes.io/instance: wordpress
    app.kubernetes.io/managed-by: keelson
    app.kubernetes.io/name: wordpress
  name: wordpress
  namespace: wordpress
automountServiceAccountToken: false
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  labels:
    app.kubernetes.io/instance: wordpress
    app.kubernetes.io/managed-by: keelson
    app.kubernetes.io/name: wordpress
  name: wordpress
  namespace: wordpress
spec:
  egress:
    - {}
  ingress:
    - ports:
        - port: 80
          protocol: TCP
  podSelector:
    matchLabels:
      app.kubernetes.io/name: wordpress
  policyTypes:
    - Ingress
    - Egress
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
  labels:
    app.kubernetes.io/instance: wordpress
    app.kubernetes.io/managed-by: keelson
    app.kubernetes.io/name: wordpress
  name: wordpress-html
  namespace: wordpress
spec:
  accessModes:
    - ReadWriteOnce
  resources:
    requests:
      storage: 20Gi
---
apiVersion: v1
kind: Service
metadata:
  labels:
    app.kubernetes.io/instance: wordpress
    app.kubernetes.io/managed-by: keelson
    app.kubernetes.io/name: wordpress
  name: wordpress
  namespace: wordpress
spec:
  ports:
    - name: http
      port: 80
      protocol: TCP
      targetPort: http
  selector:
    app.kubernetes.io/name: wordpress
  type: LoadBalancer
---
apiVersion: apps/v1
kind: Deployment
metadata:
  labels:
    app.kubernetes.io/instance: wordpress
    app.kubernetes.io/managed-by: keelson
    app.kubernetes.io/name: wordpress
    app.kubernetes.io/version: 6.2.1-apache
  name: wordpress
  namespace: wordpress
spec:
  replicas: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: wordpress
  strategy:
    type: Recreate
  template:
    metadata:
      labels:
        app.kubernetes.io/instance: wordpress
        app.kubernetes.io/managed-by: keelson
        app.kubernetes.io/name: wordpress
        app.kubernetes.io/version: 6.2.1-apache
    spec:
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - podAffinityTerm:
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: wordpress
                matchLabelKeys:
                  - pod-template-hash
                topologyKey: kubernetes.io/hostname
              weight: 100
      automountServiceAccountToken: false
      containers:
        - env:
            - name: DB_HOST
              value: wordpress-mysql.wordpress
            - name: DB_PORT
              value: "3306"
            - name: DB_URL
              value: mysql://wordpress-mysql.wordpress:3306
            - name: WORDPRESS_DB_HOST
              value: $(DB_HOST)
            - name: WORDPRESS_DB_USER
              value: wordpress
            - name: WORDPRESS_DB_PASSWORD
              valueFrom:
                secretKeyRef:
                  key: password
                  name: mysql-pass-028afc33
            - name: TMPDIR
              value: /tmp
            - name: TEMP
              value: /dev/shm
          image: wordpress:6.2.1-apache
          imagePullPolicy: IfNotPresent
          lifecycle:
            preStop:
              sleep:
                seconds: 5
          name: app
          ports:
            - containerPort: 80
              name: http
              protocol: TCP
          readinessProbe:
            failureThreshold: 3
            periodSeconds: 5
            tcpSocket:
              port: http
            timeoutSeconds: 3
          resources:
            limits:
              memory: 512Mi
            requests:
              cpu: 250m
              memory: 512Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: true
            runAsGroup: 33
            runAsUser: 33
          volumeMounts:
            - mountPath: /tmp
              name: tmp
            - mountPath: /var/run/apache2
              name: shared-0
            - mountPath: /var/lock/apache2
              name: shared-1
            - mountPath: /var/www/html
              name: html
      enableServiceLinks: false
      securityContext:
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: wordpress
      terminationGracePeriodSeconds: 30
      topologySpreadConstraints:
        - labelSelector:
            matchLabels:
              app.kubernetes.io/name: wordpress
          matchLabelKeys:
            - pod-template-hash
          maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
      volumes:
        - emptyDir:
            sizeLimit: 256Mi
          name: tmp
        - emptyDir:
            sizeLimit: 256Mi
          name: shared-0
        - emptyDir:
            sizeLimit: 256Mi
          name: shared-1
        - name: html
          persistentVolumeClaim:
            claimName: wordpress-html
