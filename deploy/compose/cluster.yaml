# Three nodes on one machine, at ports 7880, 7980 and 8080, to try failover and upgrades. They form a cluster by
# themselves. Set NODE_IP, API_SECRET and CLUSTER_SECRET in `.env`, and no STOA_DOMAIN: the three cannot share port 443.
# RTMP is at the TCP ports 1935, 7991 and 8091, and SRT at the UDP ports 9000, 7991 and 8091.
name: stoa-cluster

x-node: &node
  extends: { file: compose.yaml, service: stoa }

x-cluster: &cluster
  # All nodes need the same key, so none makes its own.
  STOA_KEYS: "${STOA_KEYS:-backend: ${API_SECRET:?the output of openssl rand -hex 32}}"
  STOA_CLUSTER__PEERS: ${NODE_IP:?the address at which clients reach this machine}:7890,${NODE_IP}:7990,${NODE_IP}:8090
  STOA_CLUSTER__SECRET: ${CLUSTER_SECRET:?the output of openssl rand -hex 32}

services:
  a:
    <<: *node
    environment: { <<: *cluster, STOA_PORT_BASE: 7880 }
    volumes: [data-a:/data]
  b:
    <<: *node
    environment: { <<: *cluster, STOA_PORT_BASE: 7980 }
    volumes: [data-b:/data]
  c:
    <<: *node
    environment: { <<: *cluster, STOA_PORT_BASE: 8080 }
    volumes: [data-c:/data]

volumes:
  data-a:
  data-b:
  data-c:
