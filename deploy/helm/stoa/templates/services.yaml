{{- if .Values.replicas }}
apiVersion: v1
kind: Service
metadata:
  name: {{ include "stoa.fullname" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "stoa.labels" . | nindent 4 }}
  annotations: {{- toYaml .Values.service.annotations | nindent 4 }}
spec:
  type: {{ .Values.service.type }}
  {{- if ne .Values.service.type "ClusterIP" }}
  # Rate limits need the client's address.
  externalTrafficPolicy: Local
  {{- end }}
  selector: {{- include "stoa.selectorLabels" . | nindent 4 }}
  ports:
    {{- if or (eq .Values.service.type "ClusterIP") (not (include "stoa.https" .)) }}
    - {name: http, port: 7880, targetPort: http}
    {{- end }}
    - {name: rtmp, port: 1935, targetPort: rtmp}
    {{- with (.Values.live).rtmpsPort }}
    - {name: rtmps, port: {{ . }}, targetPort: rtmps}
    {{- end }}
    {{- with (.Values.live).srtPort }}
    - {name: srt, port: {{ . }}, targetPort: srt, protocol: UDP}
    {{- end }}
    {{- if include "stoa.https" . }}
    - {name: https, port: 443, targetPort: https}
    {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "stoa.fullname" . }}-headless
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "stoa.labels" . | nindent 4 }}
spec:
  clusterIP: None
  # Nodes become ready only after they have found each other.
  publishNotReadyAddresses: true
  selector: {{- include "stoa.selectorLabels" . | nindent 4 }}
  ports:
    - {name: mesh, port: {{ add .Values.portBase 10 }}, protocol: UDP}
{{- end }}
