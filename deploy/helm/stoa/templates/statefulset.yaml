{{- if .Values.replicas }}
{{- $base := int .Values.portBase }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "stoa.fullname" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "stoa.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ include "stoa.fullname" . }}-headless
  # In order, the second pod would wait for the first, which waits for a quorum.
  podManagementPolicy: Parallel
  minReadySeconds: {{ int .Values.minReadySeconds }}
  selector:
    matchLabels: {{- include "stoa.selectorLabels" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "stoa.labels" . | nindent 8 }}
      {{- $annotations := dict "prometheus.io/scrape" "true" "prometheus.io/port" (toString $base) }}
      {{- $_ := set $annotations "checksum/config" (toString .Values.config | sha256sum) }}
      annotations: {{- mergeOverwrite $annotations (.Values.podAnnotations | default dict) | toYaml | nindent 8 }}
    spec:
      {{- if .Values.hostNetwork }}
      hostNetwork: true
      dnsPolicy: ClusterFirstWithHostNet
      {{- end }}
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: {{ add .Values.drainSeconds 30 }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      {{- range $key := list "imagePullSecrets" "nodeSelector" "tolerations" "topologySpreadConstraints" }}
      {{- with get $.Values $key }}
      {{ $key }}: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- end }}
      containers:
        - name: stoa
          image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          {{- include "stoa.command" (list "serve" .Values.publicIPs) | nindent 10 }}
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
            - {name: HOST_IP, valueFrom: {fieldRef: {fieldPath: status.hostIP}}}
            - {name: STOA_CONFIG, value: /etc/stoa/config/stoa.toml}
            - {name: STOA_KEYS_FILE, value: /etc/stoa/secret/keys}
            - {name: STOA_DATA, value: /data}
            - {name: STOA_PORT_BASE, value: "{{ $base }}"}
            - {name: STOA_DRAIN_S, value: "{{ int .Values.drainSeconds }}"}
            - {name: STOA_RTC__SHARDS, value: "{{ .Values.shards }}"}
            - {name: STOA_RTC__NODE_IPS, value: $(HOST_IP)}
            - {name: STOA_CLUSTER__PEERS, value: "{{ include "stoa.peers" . }}"}
            - {name: STOA_CLUSTER__ADDRESS, value: "$(POD_NAME){{ include "stoa.meshSuffix" . }}"}
            - {name: STOA_CLUSTER__SECRET_FILE, value: /etc/stoa/secret/cluster-secret}
            {{- with .Values.voters }}
            - {name: STOA_CLUSTER__VOTERS, value: "{{ . }}"}
            {{- end }}
            {{- with .Values.roundTripMs }}
            - {name: STOA_CLUSTER__ROUND_TRIP_MS, value: "{{ . }}"}
            {{- end }}
            {{- with .Values.region }}
            {{- with .name }}
            - {name: STOA_CLUSTER__REGION, value: {{ quote . }}}
            {{- end }}
            {{- with .publicUrl }}
            - {name: STOA_CLUSTER__PUBLIC_URL, value: {{ quote . }}}
            {{- end }}
            {{- if hasKey . "latitude" }}
            - {name: STOA_CLUSTER__LATITUDE, value: "{{ .latitude }}"}
            - {name: STOA_CLUSTER__LONGITUDE, value: "{{ .longitude }}"}
            {{- end }}
            {{- end }}
            {{- with .Values.turn.udpPort }}
            - {name: STOA_TURN__UDP_PORT, value: "{{ . }}"}
            {{- end }}
            {{- with .Values.turn.tcpPort }}
            - {name: STOA_TURN__TCP_PORT, value: "{{ . }}"}
            {{- end }}
            {{- with .Values.domain }}
            - {name: STOA_DOMAIN, value: {{ quote . }}}
            {{- end }}
            {{- if .Values.tls.secretName }}
            - {name: STOA_TLS__CERTIFICATE, value: /etc/stoa/tls/tls.crt}
            - {name: STOA_TLS__KEY, value: /etc/stoa/tls/tls.key}
            {{- end }}
            {{- if include "stoa.https" . }}
            - {name: STOA_TLS__PORT, value: "{{ .Values.tls.port }}"}
            - {name: STOA_TLS__REDIRECT_PORT, value: "0"}
            {{- end }}
            {{- with (.Values.live).rtmpsPort }}
            - {name: STOA_LIVE__RTMPS_PORT, value: "{{ . }}"}
            {{- end }}
            {{- with (.Values.live).srtPort }}
            - {name: STOA_LIVE__SRT_PORT, value: "{{ . }}"}
            {{- end }}
            {{- if (.Values.edges).enabled }}
            - {name: STOA_LIVE__EDGE_KEYS, valueFrom: {{ include "stoa.edge.key" . }}}
            {{- end }}
            {{- include "stoa.trust" (list .Values.clusterNetworks .Values) | indent 12 }}
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          # The host ports also keep two nodes off one machine.
          ports:
            - {name: http, containerPort: {{ $base }}}
            - {name: rtmp, containerPort: {{ ternary 1935 (add $base 11) (eq $base 7880) }}}
            {{- with (.Values.live).rtmpsPort }}
            - {name: rtmps, containerPort: {{ . }}}
            {{- end }}
            {{- with (.Values.live).srtPort }}
            - {name: srt, containerPort: {{ . }}, protocol: UDP}
            {{- end }}
            - {name: mesh, containerPort: {{ add $base 10 }}, protocol: UDP}
            {{- if include "stoa.https" . }}
            - {name: https, containerPort: {{ .Values.tls.port }}}
            {{- end }}
            - {{ include "stoa.hostPort" (list "ice-tcp" (add $base 1) "TCP") }}
            {{- range until (int .Values.shards) }}
            - {{ include "stoa.hostPort" (list (print "media-" .) (add $base 2 .) "UDP") }}
            {{- end }}
            {{- with .Values.turn.udpPort }}
            - {{ include "stoa.hostPort" (list "turn-udp" . "UDP") }}
            {{- end }}
            {{- with .Values.turn.tcpPort }}
            - {{ include "stoa.hostPort" (list "turn-tcp" . "TCP") }}
            {{- end }}
          # Rebuilding a large row store takes minutes.
          startupProbe:
            httpGet: {path: /healthz, port: http}
            periodSeconds: 2
            failureThreshold: 900
          # Never /readyz: a cluster without a quorum would restart in circles.
          livenessProbe:
            httpGet: {path: /healthz, port: http}
            timeoutSeconds: 5
          # A pod is ready only when files have their copies. Rollouts and evictions wait for that.
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 2
            timeoutSeconds: 2
          resources: {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: tmp, mountPath: /tmp}
            - {name: config, mountPath: /etc/stoa/config, readOnly: true}
            - {name: secret, mountPath: /etc/stoa/secret, readOnly: true}
            {{- if .Values.tls.secretName }}
            - {name: tls, mountPath: /etc/stoa/tls, readOnly: true}
            {{- end }}
      volumes:
        - {name: tmp, emptyDir: {}}
        - {name: config, configMap: {name: {{ include "stoa.fullname" . }}}}
        - {name: secret, secret: {secretName: {{ include "stoa.secretName" . | quote }}, defaultMode: 0440}}
        {{- with .Values.tls.secretName }}
        - {name: tls, secret: {secretName: {{ quote . }}, defaultMode: 0440}}
        {{- end }}
  # Immutable, and so without the version's label.
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ .Values.persistence.size }}}
{{- end }}
