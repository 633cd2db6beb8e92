{{- if and .Values.replicas (not .Values.existingSecret) }}
{{- $kept := (lookup "v1" "Secret" .Release.Namespace (include "stoa.fullname" .)).data | default dict }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "stoa.fullname" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "stoa.labels" . | nindent 4 }}
  annotations:
    # It belongs to the volumes, which outlive the release too.
    helm.sh/resource-policy: keep
data:
  keys: {{ get $kept "keys" | default (printf "stoa: %s\n" (randAlphaNum 48) | b64enc) }}
  cluster-secret: {{ get $kept "cluster-secret" | default (randAlphaNum 48 | b64enc) }}
{{- end }}
