apiVersion: v2
name: stoa
description: WebRTC rooms, chat and live streaming, as a cluster with its own raft log
type: application
version: 0.6.0
appVersion: "0.6.0"
# For the disruption budget's unhealthyPodEvictionPolicy.
kubeVersion: ">=1.27.0-0"
