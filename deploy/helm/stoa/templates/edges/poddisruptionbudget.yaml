{{- if (.Values.edges).enabled }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "stoa.edge.metadata" . | nindent 2 }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {{- include "stoa.edge.selectorLabels" . | nindent 6 }}
{{- end }}
