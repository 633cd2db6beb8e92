{{- if .Values.replicas }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "stoa.fullname" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "stoa.labels" . | nindent 4 }}
spec:
  # It does not grow with the replicas: any pod may be a voter, and any two may hold both copies of a file.
  maxUnavailable: 1
  # A broken pod must not block the drain of its machine.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {{- include "stoa.selectorLabels" . | nindent 6 }}
{{- end }}
