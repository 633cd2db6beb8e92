{{- if and (.Values.edges).enabled (not (.Values.edges).existingSecret) }}
{{- $kept := (lookup "v1" "Secret" .Release.Namespace (include "stoa.edge.fullname" .)).data | default dict }}
apiVersion: v1
kind: Secret
metadata:
  {{- include "stoa.edge.metadata" . | nindent 2 }}
data:
  edge-key: {{ get $kept "edge-key" | default (randAlphaNum 48 | b64enc) }}
{{- end }}
