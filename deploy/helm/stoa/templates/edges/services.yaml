{{- if (.Values.edges).enabled }}
{{- $edges := .Values.edges }}
apiVersion: v1
kind: Service
metadata:
  {{- include "stoa.edge.metadata" . | nindent 2 }}
  annotations: {{- toYaml $edges.service.annotations | nindent 4 }}
spec:
  type: {{ $edges.service.type }}
  {{- if ne $edges.service.type "ClusterIP" }}
  # Bans and rate limits need the viewer's address.
  externalTrafficPolicy: Local
  {{- end }}
  # A WHEP session exists only on the edge that answered its offer.
  sessionAffinity: ClientIP
  selector: {{- include "stoa.edge.selectorLabels" . | nindent 4 }}
  ports:
    {{- if or (eq $edges.service.type "ClusterIP") (not $edges.tls.secretName) }}
    - {name: http, port: 7880, targetPort: http}
    {{- end }}
    - {name: rtmp, port: 1935, targetPort: rtmp}
    {{- if $edges.tls.secretName }}
    - {name: https, port: 443, targetPort: https}
    - {name: rtmps, port: 1936, targetPort: rtmps}
    {{- end }}
{{- if not $edges.upstreams }}
---
# The nodes' own Service has no plain port when it is public and has TLS.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "stoa.fullname" . }}-upstream
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "stoa.labels" . | nindent 4 }}
spec:
  selector: {{- include "stoa.selectorLabels" . | nindent 4 }}
  ports:
    - {name: http, port: {{ .Values.portBase }}, targetPort: http}
{{- end }}
{{- end }}
