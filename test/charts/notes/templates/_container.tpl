{{- define "notes.container" -}}
image: {{ .Values.image }}
securityContext:
  runAsNonRoot: true
  runAsUser: 65532
  allowPrivilegeEscalation: false
  capabilities: { drop: [ALL] }
  seccompProfile: { type: RuntimeDefault }
{{- end }}

{{- define "notes.password" -}}
{ name: PASSWORD, valueFrom: { secretKeyRef: { name: db, key: password } } }
{{- end }}
