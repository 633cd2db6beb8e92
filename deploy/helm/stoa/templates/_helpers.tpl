{{/* A StatefulSet's name has at most 52 characters, because a label holds it with a hash. */}}
{{- define "stoa.fullname" -}}
{{- ternary .Release.Name (print .Release.Name "-stoa") (contains "stoa" .Release.Name) | trunc 52 | trimSuffix "-" -}}
{{- end -}}

{{- define "stoa.secretName" -}}
{{- .Values.existingSecret | default (include "stoa.fullname" .) -}}
{{- end -}}

{{/* Not empty if the nodes serve HTTPS: with a certificate of the operator's, or with one that they order. */}}
{{- define "stoa.https" -}}
{{- $proxied := regexMatch "(?m)^[ \t]*behind_proxy[ \t]*=[ \t]*true" (toString .Values.config) -}}
{{- if or .Values.tls.secretName (and .Values.domain (not $proxied)) }}true{{ end -}}
{{- end -}}

{{/* The variables that trust the cluster's networks. It takes those networks, and the values of the nodes or edges. */}}
{{- define "stoa.trust" -}}
{{- $networks := join "," (index . 0) -}}
{{- $config := toString (index . 1).config -}}
{{- $variables := toYaml (index . 1).extraEnv -}}
{{- $hasScrapers := or (regexMatch "(?m)^[ \t]*metrics_addresses[ \t]*=" $config) (contains "STOA_METRICS_ADDRESSES" $variables) -}}
{{- $hasProxies := or (regexMatch "(?m)^[ \t]*trusted_proxies[ \t]*=" $config) (contains "STOA_TRUSTED_PROXIES" $variables) -}}
{{- if and $networks (not $hasScrapers) }}
- {name: STOA_METRICS_ADDRESSES, value: {{ quote $networks }}}
{{- end }}
{{- if and (regexMatch "(?m)^[ \t]*behind_proxy[ \t]*=[ \t]*true" $config) (not $hasProxies) }}
- {name: STOA_TRUSTED_PROXIES, value: {{ required "behind_proxy needs the addresses of the Ingress: list them in clusterNetworks, or in trusted_proxies in config" $networks | quote }}}
{{- end }}
{{- end -}}

{{- define "stoa.selectorLabels" -}}
app.kubernetes.io/name: stoa
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{- define "stoa.labels" -}}
{{ include "stoa.selectorLabels" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end -}}

{{/* What follows a pod's name in its mesh address. The search path supplies the cluster's domain. */}}
{{- define "stoa.meshSuffix" -}}
.{{ include "stoa.fullname" . }}-headless.{{ .Release.Namespace }}.svc:{{ add .Values.portBase 10 }}
{{- end -}}

{{- define "stoa.peers" -}}
{{- range $ordinal := until (int .Values.replicas) -}}
{{ if $ordinal }},{{ end }}{{ include "stoa.fullname" $ }}-{{ $ordinal }}{{ include "stoa.meshSuffix" $ }}
{{- end -}}
{{- end -}}

{{/* A port that clients reach on the machine itself: name, number, protocol. */}}
{{- define "stoa.hostPort" -}}
{name: {{ index . 0 }}, containerPort: {{ index . 1 }}, hostPort: {{ index . 1 }}, protocol: {{ index . 2 }}}
{{- end -}}

{{/* A container's command, which advertises its machine's public address: subcommand, publicIPs. */}}
{{- define "stoa.command" -}}
{{- $subcommand := index . 0 -}}
{{- with index . 1 -}}
command:
  - /bin/sh
  - -c
  - |
    case "$NODE_NAME" in
      {{- range $name, $ip := . }}
      {{ squote $name }}) export STOA_RTC__NODE_IPS={{ squote $ip }} ;;
      {{- end }}
    esac
    exec /usr/bin/stoa {{ $subcommand }}
{{- else -}}
command: [/usr/bin/stoa, {{ $subcommand }}]
{{- end -}}
{{- end -}}
