{{- if not (or .Values.replicas (and (.Values.edges).enabled (.Values.edges).upstreams (.Values.edges).existingSecret)) }}
{{- fail "replicas is 0, so the release needs edges.enabled, edges.upstreams and edges.existingSecret" }}
{{- end }}
{{- if (.Values.edges).enabled }}
{{- $edges := .Values.edges }}
{{- $base := int $edges.portBase }}
{{- $rtmps := add $base 10 }}
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "stoa.edge.metadata" . | nindent 2 }}
spec:
  {{- if not $edges.autoscaling.maxReplicas }}
  replicas: {{ $edges.replicas }}
  {{- end }}
  minReadySeconds: {{ int .Values.minReadySeconds }}
  # A further pod may find no machine whose host ports are free, so an old one must be allowed to go first.
  strategy:
    rollingUpdate: {maxSurge: 1, maxUnavailable: 1}
  selector:
    matchLabels: {{- include "stoa.edge.selectorLabels" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "stoa.edge.labels" . | nindent 8 }}
      {{- $annotations := dict "prometheus.io/scrape" "true" "prometheus.io/port" (toString $base) }}
      {{- $_ := set $annotations "checksum/config" (toString $edges.config | sha256sum) }}
      annotations: {{- mergeOverwrite $annotations ($edges.podAnnotations | default dict) | toYaml | nindent 8 }}
    spec:
      {{- if .Values.hostNetwork }}
      hostNetwork: true
      dnsPolicy: ClusterFirstWithHostNet
      {{- end }}
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: {{ add $edges.drainSeconds 30 }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile: {type: RuntimeDefault}
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- range $key := list "nodeSelector" "tolerations" "topologySpreadConstraints" }}
      {{- with get $edges $key }}
      {{ $key }}: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- end }}
      containers:
        - name: edge
          image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          {{- include "stoa.command" (list "edge" .Values.publicIPs) | nindent 10 }}
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
            - {name: HOST_IP, valueFrom: {fieldRef: {fieldPath: status.hostIP}}}
            - {name: STOA_CONFIG, value: /etc/stoa/config/edge.toml}
            - {name: STOA_EDGE__KEY, valueFrom: {{ include "stoa.edge.key" . }}}
            - {name: STOA_EDGE__UPSTREAMS, value: {{ include "stoa.edge.upstreams" . | quote }}}
            - {name: STOA_EDGE__NAME, value: $(POD_NAME)}
            - {name: STOA_PORT_BASE, value: "{{ $base }}"}
            - {name: STOA_DRAIN_S, value: "{{ int $edges.drainSeconds }}"}
            - {name: STOA_RTC__SHARDS, value: "{{ $edges.shards }}"}
            - {name: STOA_RTC__NODE_IPS, value: $(HOST_IP)}
            {{- if $edges.tls.secretName }}
            - {name: STOA_TLS__CERTIFICATE, value: /etc/stoa/tls/tls.crt}
            - {name: STOA_TLS__KEY, value: /etc/stoa/tls/tls.key}
            - {name: STOA_TLS__PORT, value: "{{ $edges.tls.port }}"}
            - {name: STOA_LIVE__RTMPS_PORT, value: "{{ $rtmps }}"}
            {{- end }}
            {{- include "stoa.trust" (list .Values.clusterNetworks $edges) | indent 12 }}
            {{- with $edges.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          # The host ports, which carry WHEP's media, also keep two edges off one machine.
          ports:
            - {name: http, containerPort: {{ $base }}}
            - {name: rtmp, containerPort: {{ ternary 1935 (add $base 11) (eq $base 7880) }}}
            {{- if $edges.tls.secretName }}
            - {name: https, containerPort: {{ $edges.tls.port }}}
            - {name: rtmps, containerPort: {{ $rtmps }}}
            {{- end }}
            - {{ include "stoa.hostPort" (list "ice-tcp" (add $base 1) "TCP") }}
            {{- range until (int $edges.shards) }}
            - {{ include "stoa.hostPort" (list (print "media-" .) (add $base 2 .) "UDP") }}
            {{- end }}
          # Never /readyz: a restart brings no upstream back.
          livenessProbe:
            httpGet: {path: /healthz, port: http}
            timeoutSeconds: 5
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 2
            timeoutSeconds: 2
          resources: {{- toYaml $edges.resources | nindent 12 }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: config, mountPath: /etc/stoa/config, readOnly: true}
            {{- if $edges.tls.secretName }}
            - {name: tls, mountPath: /etc/stoa/tls, readOnly: true}
            {{- end }}
      volumes:
        - {name: config, configMap: {name: {{ include "stoa.edge.fullname" . }}}}
        {{- with $edges.tls.secretName }}
        - {name: tls, secret: {secretName: {{ quote . }}, defaultMode: 0440}}
        {{- end }}
{{- end }}
