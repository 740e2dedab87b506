apiVersion: v1
kind: Secret
metadata:
  name: db
data:
  password: {{ randAlphaNum 24 | b64enc }}
---
apiVersion: v1
kind: Service
metadata:
  name: db
spec:
  selector: { app: db }
  ports: [{ port: 8080 }]
---
# Like a real database, this web server keeps the password that it started with. Anybody may read /migrations.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: db
spec:
  selector:
    matchLabels: { app: db }
  template:
    metadata:
      labels: { app: db }
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: db
          {{- include "notes.container" . | nindent 10 }}
          env: [{{ include "notes.password" . }}]
          readinessProbe: { tcpSocket: { port: 8080 }, periodSeconds: 2 }
          command:
            - sh
            - -ec
            - |
              mkdir -p /tmp/db/cgi-bin
              cd /tmp/db
              touch migrations
              echo "/cgi-bin:app:$PASSWORD" >/tmp/httpd.conf
              cat >cgi-bin/migrate <<'END'
              #!/bin/sh
              printf 'Content-Type: text/plain\r\n\r\n'
              case $QUERY_STRING in
                *[!0-9]*) echo "syntax error" ;;
                *) echo "$QUERY_STRING" >>../migrations && echo migrated ;;
              esac
              END
              chmod +x cgi-bin/migrate
              exec busybox httpd -f -p 8080 -c /tmp/httpd.conf
