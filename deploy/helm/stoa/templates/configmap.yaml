{{- if .Values.replicas }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "stoa.fullname" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "stoa.labels" . | nindent 4 }}
data:
  stoa.toml: {{ .Values.config | default "" | quote }}
{{- end }}
