apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
spec:
  selector:
    matchLabels: { app: web }
  template:
    metadata:
      labels: { app: web, version: {{ quote .Values.version }} }
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: web
          {{- include "notes.container" . | nindent 10 }}
          command: [busybox, httpd, -f, -p, "8080", -h, /tmp]
