# One node per machine. Three survive the loss of one.
replicas: 3
# How many of them vote, at least 3; the others stand by. 0: the node's default, which is 5.
voters: 0
# The longest round trip between two machines, if that is more than 40 ms; at most 300.
roundTripMs: 0

# Where the nodes are.
region:
  # Such as eu-central.
  name: ""
  # The URL that /v1/nearest tells anybody who asks. It may use $(POD_NAME) and $(NODE_NAME). Empty: none.
  publicUrl: ""
  # In degrees, both or neither.
  # latitude: 50.1
  # longitude: 8.7

image:
  # `cargo xtask package` builds it; push it to your registry. The image stoa-mixer adds composite egress.
  repository: localhost/stoa
  # Empty: the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# A Secret with `keys` (lines of `name: secret`) and `cluster-secret` (at least 32 random characters).
# Empty: generated at the first install. Required with `helm template` and Argo CD, which would generate it anew.
existingSecret: ""

# The text of stoa.toml, without secrets. What the chart sets by variables overrides it.
config: |
  [log]
  json = true

# Further variables, such as STOA_* from Secrets. They may use $(POD_NAME), $(NODE_NAME) and $(HOST_IP).
extraEnv: []

# false: only the media ports are host ports.
hostNetwork: true
# The HTTP port; the others keep their distance to it.
portBase: 7880
# Media threads, each with a UDP port.
shards: 2
# The address that clients send media to, by Kubernetes node name. Default: the host IP, which is private in most clouds.
publicIPs: {}

# Host ports of the TURN server; 0: off.
turn:
  udpPort: 0
  tcpPort: 0

tls:
  # A Secret of type kubernetes.io/tls, reloaded when it changes. The Service then has port 443.
  secretName: ""
  port: 7443

# Ports for encoders, which the Service passes on beside RTMP's 1935; 0: it does not.
live:
  # Usually 1936. It needs a certificate, such as tls.secretName.
  rtmpsPort: 0
  # Usually 9000. It is UDP, and not every load balancer takes TCP and UDP in one Service.
  srtPort: 0

service:
  # Plain HTTP serves /metrics without a token. With TLS, the types NodePort and LoadBalancer leave that port out.
  type: ClusterIP
  annotations: {}

# The longest wait of a stopping node for its participants to migrate or leave.
drainSeconds: 60
# How long a restarted node must be ready before the next one stops.
minReadySeconds: 10

# Fixed at the first install.
persistence:
  size: 20Gi
  # Empty: the default class.
  storageClass: ""

# No CPU limit: throttling delays packets.
resources:
  requests:
    cpu: "1"
    memory: 512Mi

podAnnotations: {}
nodeSelector: {}
tolerations: []
topologySpreadConstraints: []
