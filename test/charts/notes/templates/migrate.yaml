apiVersion: batch/v1
kind: Job
metadata:
  name: migrate
  annotations:
    helm.sh/hook: post-install,pre-upgrade
spec:
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      containers:
        - name: migrate
          {{- include "notes.container" . | nindent 10 }}
          env: [{{ include "notes.password" . }}]
          command:
            - sh
            - -ec
            - |
              until wget -q -O /dev/null http://db:8080/migrations; do sleep 1; done
              login=`echo -n "app:$PASSWORD" | busybox base64`
              printf 'GET /cgi-bin/migrate?{{ .Values.version }} HTTP/1.0\r\nAuthorization: Basic %s\r\n\r\n' "$login" |
                busybox nc db 8080 | busybox tee /tmp/answer
              grep -q migrated /tmp/answer
