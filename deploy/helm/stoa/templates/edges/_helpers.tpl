{{- define "stoa.edge.fullname" -}}
{{ include "stoa.fullname" . }}-edge
{{- end -}}

{{/* The name differs from the nodes', whose Services and disruption budget would otherwise select edges. */}}
{{- define "stoa.edge.selectorLabels" -}}
app.kubernetes.io/name: stoa-edge
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{- define "stoa.edge.labels" -}}
{{ include "stoa.edge.selectorLabels" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end -}}

{{- define "stoa.edge.metadata" -}}
name: {{ include "stoa.edge.fullname" . }}
namespace: {{ .Release.Namespace | quote }}
labels: {{- include "stoa.edge.labels" . | nindent 2 }}
{{- end -}}

{{/* The source of a variable that holds the edges' key. */}}
{{- define "stoa.edge.key" -}}
{secretKeyRef: {name: {{ .Values.edges.existingSecret | default (include "stoa.edge.fullname" .) | quote }}, key: edge-key}}
{{- end -}}

{{- define "stoa.edge.upstreams" -}}
{{- with .Values.edges.upstreams -}}
{{ join "," . }}
{{- else -}}
http://{{ include "stoa.fullname" . }}-upstream.{{ .Release.Namespace }}.svc:{{ .Values.portBase }}
{{- end -}}
{{- end -}}
