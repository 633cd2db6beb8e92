{{- if (.Values.edges).enabled }}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "stoa.edge.metadata" . | nindent 2 }}
data:
  edge.toml: {{ .Values.edges.config | default "" | quote }}
{{- end }}
