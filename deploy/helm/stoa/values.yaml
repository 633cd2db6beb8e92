# One node per machine. Three survive the loss of one. 0: the release has only edges.
replicas: 3
# How many of them vote, at least 3; the others stand by. 0: the node's default, which is 5.
voters: 0
# The longest round trip between two machines, if that is more than 40 ms; at most 300.
roundTripMs: 0

# The name at which clients reach the Service, which then has port 443. The nodes order a certificate for it from Let's
# Encrypt, unless there is tls.secretName, or `config` has behind_proxy.
domain: ""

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
  # `docker build` or `cargo xtask package` builds it; push it to your registry. The smaller image stoa has no FFmpeg.
  repository: localhost/stoa-full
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
  # With TLS, the types NodePort and LoadBalancer leave the plain HTTP port out.
  type: ClusterIP
  annotations: {}

# The networks of the cluster's pods and machines, such as [10.244.0.0/16]. Prometheus may read /metrics from there
# without a token, and with behind_proxy an Ingress there may name the client. Leave out the addresses of a load balancer
# that passes plain HTTP on without a forwarding header. metrics_addresses and trusted_proxies in `config` take their
# place. Empty: no other machine or pod is trusted.
clusterNetworks: []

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
# For an image of one processor on machines of both, such as {kubernetes.io/arch: arm64}.
nodeSelector: {}
tolerations: []
topologySpreadConstraints: []

# Edges serve live streams to viewers. They share image, imagePullSecrets, hostNetwork, publicIPs and minReadySeconds
# with the nodes. A value without a comment means what it does above.
edges:
  # A change restarts the nodes, which get the edges' key as live.edge_keys.
  enabled: false
  # One edge per machine. With autoscaling, the fewest.
  replicas: 2
  autoscaling:
    # 0: off. It needs the metrics server.
    maxReplicas: 0
    # The target, as a share of the requested CPU.
    cpuPercent: 60

  # URLs of nodes or edges elsewhere, the preferred one first. Empty: the nodes of this release.
  upstreams: []
  # A Secret with `edge-key` (at least 32 random letters and digits).
  # Empty: generated. Required without nodes, and with `helm template` and Argo CD.
  existingSecret: ""
  # The text of edge.toml, without secrets.
  config: |
    [log]
    json = true
  extraEnv: []

  # These ports differ from the nodes', so that a machine can run both.
  portBase: 8880
  shards: 2
  tls:
    # The Service then has HTTPS on port 443, and RTMPS on 1936.
    secretName: ""
    port: 8443
  service:
    type: ClusterIP
    annotations: {}

  # The longest wait of a stopping edge for its viewers to leave.
  drainSeconds: 60
  resources:
    requests:
      cpu: "1"
      memory: 512Mi

  podAnnotations: {}
  nodeSelector: {}
  tolerations: []
  topologySpreadConstraints: []
