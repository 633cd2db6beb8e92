# One node on a Linux server: see docs/operating/docker.md. Every STOA_ variable in `.env` beside this file is a setting
# of the node, and none is required. STOA_DOMAIN gives HTTPS.
name: stoa

services:
  stoa:
    image: ${IMAGE:-stoa-full}
    build:
      context: ../..
      # An IMAGE that is missing must fail, instead of becoming the name of whatever the clone holds.
      target: ${IMAGE:+load-or-pull-the-image-instead-of-building-}stoa-full
    # Clients send media straight to the node's UDP ports, and encoders to 1935 (RTMP), 1936 (RTMPS) and UDP 9000 (SRT).
    network_mode: host
    env_file: [{ path: .env, required: false }]
    environment:
      # Without a value it comes from the shell or from `.env`, if either has it.
      STOA_DOMAIN:
      # API_SECRET and NODE_IP are short for these two.
      STOA_KEYS: "${STOA_KEYS:-${API_SECRET:+backend: ${API_SECRET}}}"
      STOA_RTC__NODE_IPS: ${STOA_RTC__NODE_IPS:-${NODE_IP:-}}
      # No port has to be published, so each core can have its own.
      STOA_RTC__SHARDS: ${STOA_RTC__SHARDS:-0}
      # Backups pass through temporary files, and only the volume can be written.
      TMPDIR: /data
    volumes: [data:/data]
    # A cluster's drain_s and 30 seconds.
    stop_grace_period: 90s
    restart: unless-stopped
    read_only: true
    cap_drop: [ALL]
    # For ports 80 and 443. no-new-privileges would take it away. Images from 0.5.0 on set that themselves, once they
    # have this; for an older one, add `security_opt: [no-new-privileges:true]`.
    cap_add: [NET_BIND_SERVICE]

volumes:
  data:
