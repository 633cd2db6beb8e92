# Alerts for Stoa. Each cluster is one Prometheus job, of any name, with its edges.
# docs/operating/on-call.md in the manual says what to do about those for quorum, disks and data.
# Only edges have stoa_edge_linked, which tells them from nodes.
groups:
  - name: stoa
    rules:
      - alert: StoaCannotWrite
        expr: max by (job) (stoa_cluster_has_leader) == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "No leader has a quorum, so joins and messages fail. Bring back a majority of the voters."
          runbook: "docs/operating/on-call.md#no-quorum"

      - alert: StoaNodeDown
        expr: |
          up == 0 and on (job, instance) last_over_time(stoa_build_info[1d])
          unless on (job, instance) last_over_time(stoa_edge_linked[1d])
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not answer scrapes."
          runbook: "docs/operating/on-call.md#a-node-stops-or-does-not-start"

      - alert: StoaNodeNotReached
        expr: max by (job, node) (stoa_cluster_peer_reached) == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "No other node reaches node {{ $labels.node }}. Start it, or remove it from the cluster."

      - alert: StoaNodeBehind
        expr: stoa_cluster_apply_lag_entries > 1000
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} lags behind the log. Check its disk and CPU."

      - alert: StoaLeaderFlapping
        expr: max by (job) (increase(stoa_cluster_leader_changes_total[15m])) > 5
        labels: {severity: warning}
        annotations:
          summary: "The leader keeps changing. Check the network between the nodes, and their disks."

      - alert: StoaWritesSlow
        expr: histogram_quantile(0.99, rate(stoa_raft_write_seconds_bucket[5m])) > 0.5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "One write in a hundred takes over 500 ms on {{ $labels.instance }}."

      - alert: StoaDiskFills
        expr: stoa_data_free_bytes < 0.15 * stoa_data_size_bytes or stoa_data_free_bytes < 1e9 or stoa_data_free_bytes < 1.5 * stoa_data_needed_bytes
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The data disk of {{ $labels.instance }} is nearly full. New messages are refused when it is."
          runbook: "docs/operating/on-call.md#a-full-disk"

      - alert: StoaDiskFull
        expr: stoa_data_faults{kind="disk_full"} > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has no room for a copy of its rows. Enlarge its disk, or delete data and compact."
          runbook: "docs/operating/on-call.md#a-full-disk"

      - alert: StoaDiskHangs
        expr: stoa_data_faults{kind="disk_hangs"} > 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} does not finish a write. Check it, or stop the node."
          runbook: "docs/operating/on-call.md#faults-of-a-node"

      - alert: StoaDataAtRisk
        expr: stoa_data_faults{kind=~"damaged|lost_by_cluster|rows_differ"} > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has the fault {{ $labels.kind }}. stoa cluster status says what to do."
          runbook: "docs/operating/on-call.md#faults-of-a-node"

      # All other kinds, also those of later programs. The wait outlasts a usual recovery.
      - alert: StoaDataFault
        expr: stoa_data_faults{kind!~"damaged|lost_by_cluster|rows_differ|disk_full|disk_hangs"} > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has the fault {{ $labels.kind }}. stoa cluster status says what to do."
          runbook: "docs/operating/on-call.md#faults-of-a-node"

      - alert: StoaFilesExhausted
        expr: process_open_fds > 0.8 * process_max_fds and on (job, instance) stoa_build_info
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is near its limit of open files."
          runbook: "docs/operating/on-call.md#open-files"

      - alert: StoaCertificateExpiring
        expr: (stoa_tls_certificate_expiry_timestamp_seconds > 0) - time() < 7 * 86400
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The certificate of {{ $labels.instance }} expires within seven days, or has expired."

      - alert: StoaCertificateOrderFailed
        expr: increase(stoa_job_attempts_total{kind="acme_order",outcome="failed"}[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "An ACME order failed. The log of {{ $labels.instance }} says why."

      - alert: StoaShardBusy
        expr: sum without (mode) (rate(stoa_media_thread_cpu_seconds_total[2m])) > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A media thread of {{ $labels.instance }} uses over 80% of a core. Add cores or nodes."

      - alert: StoaRelayDown
        expr: stoa_relay_up == 0 and stoa_cluster_peer_reached == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Media from {{ $labels.instance }} does not reach node {{ $labels.node }}. Open the media ports between them."

      - alert: StoaOverloaded
        expr: |
          rate(stoa_gateway_connections_refused_total[5m]) > 0
          or rate(stoa_gateway_sockets_refused_total[5m]) > 0
          or rate(stoa_gateway_requests_refused_total[5m]) > 0
          or rate(stoa_im_requests_refused_total[5m]) > 0
          or rate(stoa_im_reads_refused_total[5m]) > 0
          or rate(stoa_shard_commands_refused_total[5m]) > 0
          or rate(stoa_live_streams_refused_total[5m]) > 0
          or rate(stoa_live_viewers_refused_total[5m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} keeps refusing work at one of its limits."

      - alert: StoaWebhooksDropped
        expr: increase(stoa_webhooks_total{result="dropped"}[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "Webhook events were lost. Check the receivers."

      - alert: StoaPushRefused
        expr: stoa_push_alarms > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A push service refuses the cluster's credentials. The console's Push page says which, and why."

      - alert: StoaCallbacksBehind
        expr: stoa_callbacks_oldest_seconds > 900
        labels: {severity: warning}
        annotations:
          summary: "A back end has not taken its callbacks for 15 minutes. They are dropped when they get too old."

      - alert: StoaFileCopyFailed
        expr: increase(stoa_files_copy_failures_total[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} keeps failing to copy files to another node or to S3."

      # The wait outlasts storage.node_lost_after_s, after which a dead node's copies are replaced.
      - alert: StoaObjectsLackCopies
        expr: max by (job, collection) (stoa_storage_objects_under_replicated) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} stored objects in {{ $labels.collection }} lack a copy. See stoa cluster storage."

      - alert: StoaObjectsUnavailable
        expr: min by (job, collection) (stoa_storage_objects_unavailable) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} stored objects in {{ $labels.collection }} are on no node in reach."

      - alert: StoaObjectsLost
        expr: max by (job, collection) (stoa_storage_objects_lost) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} stored objects in {{ $labels.collection }} are lost. Restore or delete them."

      - alert: StoaCopyDamaged
        expr: increase(stoa_storage_damaged_copies_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "A stored copy on {{ $labels.instance }} had a wrong checksum. Check its disk."

      - alert: StoaSmsBudgetHalfSpent
        expr: stoa_sms_budget_spent_ratio >= 0.5
        labels: {severity: warning}
        annotations:
          summary: "Half of a daily SMS budget is spent. Look for pumping on the console's SMS page."

      - alert: StoaRecordingFailed
        expr: |
          increase(stoa_recording_failures_total[15m]) > 0
          or increase(stoa_recording_upload_failures_total[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "A recording or its upload failed on {{ $labels.instance }}."

      - alert: StoaReloadFailed
        expr: increase(stoa_config_reloads_total{outcome="failed"}[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} refused its configuration, and may not start with it. Run stoa check."

      - alert: StoaEdgeDown
        expr: up == 0 and on (job, instance) last_over_time(stoa_edge_linked[1d])
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The edge {{ $labels.instance }} does not answer scrapes."

      - alert: StoaEdgeWithoutUpstream
        expr: stoa_edge_linked == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The edge {{ $labels.instance }} has no upstream, and refuses viewers. Check its key and its network."

      - alert: StoaVersionsDiffer
        expr: count by (job) (count by (job, version) (stoa_build_info unless on (job, instance) stoa_edge_linked)) > 1
        for: 1d
        labels: {severity: warning}
        annotations:
          summary: "Nodes have run different programs for a day. Finish the upgrade, or roll it back."

      - alert: StoaFeatureLevelHeld
        expr: max by (job) (stoa_feature_level) < max by (job) (stoa_feature_level_supported)
        for: 14d
        labels: {severity: info}
        annotations:
          summary: "New features have waited for 14 days. stoa cluster status says why."

      # For nightly backups. A cluster that never had one reports 0, and raises no alert.
      - alert: StoaBackupOld
        expr: time() - max by (job) (stoa_backup_last_success_timestamp_seconds > 0) > 36 * 3600
        labels: {severity: warning}
        annotations:
          summary: "The last whole backup was stored {{ $value | humanizeDuration }} ago. See why stoa backup fails."
          runbook: "docs/operating/on-call.md#stored-files-and-backups"
