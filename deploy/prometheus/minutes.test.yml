# Each alert is silent at first, and then the only one to fire: promtool test rules *.test.yml
rule_files: [alerts.yml]
tests:
  - interval: 1m
    input_series:
      - {series: 'stoa_cluster_has_leader{instance="a"}', values: '1x20 0x20'}
      - {series: 'stoa_cluster_has_leader{instance="b"}', values: '0x40'}
    promql_expr_test:
      - eval_time: 20m
        expr: &firing count by (alertname) (ALERTS{alertstate="firing"})
      - {eval_time: 22m, expr: *firing, exp_samples: [{labels: '{alertname="StoaCannotWrite"}', value: 1}]}

  - interval: 1m
    input_series:
      - {series: 'up{job="stoa"}', values: '1x20 0x20'}
      - {series: 'stoa_build_info{job="stoa"}', values: '1x20 stale'}
      - {series: 'up{job="other"}', values: '0x40'}
    promql_expr_test:
      - {eval_time: 20m, expr: *firing}
      - {eval_time: 40m, expr: *firing, exp_samples: [{labels: '{alertname="StoaNodeDown"}', value: 1}]}

  - interval: 1m
    input_series:
      - {series: 'stoa_cluster_peer_reached{node="2"}', values: '1x20 0x20'}
    promql_expr_test:
      - {eval_time: 20m, expr: *firing}
      - {eval_time: 22m, expr: *firing, exp_samples: [{labels: '{alertname="StoaNodeNotReached"}', value: 1}]}

  - interval: 1m
    input_series:
      - {series: 'stoa_cluster_apply_lag_entries', values: '3x17 5000x20'}
    promql_expr_test:
      - {eval_time: 20m, expr: *firing}
      - {eval_time: 24m, expr: *firing, exp_samples: [{labels: '{alertname="StoaNodeBehind"}', value: 1}]}

  - interval: 1m
    input_series:
      - {series: 'stoa_cluster_leader_changes_total', values: '1x10 4x10 5+1x20'}
    promql_expr_test:
      - {eval_time: 20m, expr: *firing}
      - {eval_time: 30m, expr: *firing, exp_samples: [{labels: '{alertname="StoaLeaderFlapping"}', value: 1}]}

  - interval: 1m
    input_series:
      - {series: 'stoa_raft_write_seconds_bucket{le="0.1"}', values: '0+100x20 2090+90x20'}
      - {series: 'stoa_raft_write_seconds_bucket{le="1"}', values: '0+100x40'}
      - {series: 'stoa_raft_write_seconds_bucket{le="+Inf"}', values: '0+100x40'}
    promql_expr_test:
      - {eval_time: 20m, expr: *firing}
      - {eval_time: 40m, expr: *firing, exp_samples: [{labels: '{alertname="StoaWritesSlow"}', value: 1}]}

  - interval: 1m
    input_series:
      - {series: 'stoa_data_free_bytes', values: '16e9x20 14e9x20'}
      - {series: 'stoa_data_size_bytes', values: '100e9x40'}
    promql_expr_test:
      - {eval_time: 20m, expr: *firing}
      - {eval_time: 27m, expr: *firing, exp_samples: [{labels: '{alertname="StoaDiskFills"}', value: 1}]}

  - interval: 1m
    input_series:
      - {series: 'stoa_data_free_bytes', values: '46e9x20 44e9x20'}
      - {series: 'stoa_data_size_bytes', values: '100e9x40'}
      - {series: 'stoa_data_needed_bytes', values: '30e9x40'}
    promql_expr_test:
      - {eval_time: 20m, expr: *firing}
      - {eval_time: 27m, expr: *firing, exp_samples: [{labels: '{alertname="StoaDiskFills"}', value: 1}]}

  - interval: 1m
    input_series:
      - {series: 'stoa_data_faults{kind="disk_full"}', values: '0x20 1x20'}
    promql_expr_test:
      - {eval_time: 20m, expr: *firing}
      - {eval_time: 25m, expr: *firing, exp_samples: [{labels: '{alertname="StoaDiskFull"}', value: 1}]}

  - interval: 1m
    input_series:
      - {series: 'stoa_data_faults{kind="disk_hangs"}', values: '0x20 1x20'}
    promql_expr_test:
      - {eval_time: 20m, expr: *firing}
      - {eval_time: 25m, expr: *firing, exp_samples: [{labels: '{alertname="StoaDiskHangs"}', value: 1}]}

  - interval: 1m
    input_series:
      - {series: 'stoa_data_faults{kind="rows_differ"}', values: '0x20 1x20'}
    promql_expr_test:
      - {eval_time: 20m, expr: *firing}
      - {eval_time: 25m, expr: *firing, exp_samples: [{labels: '{alertname="StoaDataAtRisk"}', value: 1}]}

  - interval: 1m
    input_series:
      - {series: 'stoa_data_faults{kind="mended"}', values: '0x20 1x20'}
    promql_expr_test:
      - {eval_time: 20m, expr: *firing}
      - {eval_time: 25m, expr: *firing, exp_samples: [{labels: '{alertname="StoaDataFault"}', value: 1}]}

  - interval: 1m
    input_series:
      - {series: 'process_open_fds', values: '700x20 900x20'}
      - {series: 'process_max_fds', values: '1024x40'}
      - {series: 'stoa_build_info', values: '1x40'}
    promql_expr_test:
      - {eval_time: 20m, expr: *firing}
      - {eval_time: 27m, expr: *firing, exp_samples: [{labels: '{alertname="StoaFilesExhausted"}', value: 1}]}

  - interval: 1m
    input_series:
      - {series: 'stoa_tls_certificate_expiry_timestamp_seconds{instance="a"}', values: '606000x40'}
      - {series: 'stoa_tls_certificate_expiry_timestamp_seconds{instance="plain"}', values: '0x40'}
    promql_expr_test:
      - {eval_time: 20m, expr: *firing}
      - {eval_time: 27m, expr: *firing, exp_samples: [{labels: '{alertname="StoaCertificateExpiring"}', value: 1}]}

  - interval: 1m
    input_series:
      - {series: 'stoa_job_attempts_total{kind="acme_order",outcome="failed"}', values: '0x20 1x20'}
    promql_expr_test:
      - {eval_time: 20m, expr: *firing}
      - {eval_time: 22m, expr: *firing, exp_samples: [{labels: '{alertname="StoaCertificateOrderFailed"}', value: 1}]}

  - interval: 1m
    input_series:
      - {series: 'stoa_media_thread_cpu_seconds_total{mode="user"}', values: '0+30x40'}
      - {series: 'stoa_media_thread_cpu_seconds_total{mode="system"}', values: '0+15x20 320+20x20'}
    promql_expr_test:
      - {eval_time: 20m, expr: *firing}
      - {eval_time: 30m, expr: *firing, exp_samples: [{labels: '{alertname="StoaShardBusy"}', value: 1}]}

  - interval: 1m
    input_series:
      - {series: 'stoa_relay_up{node="2"}', values: '0x40'}
      - {series: 'stoa_cluster_peer_reached{node="2"}', values: '0x20 1x20'}
      - {series: 'stoa_cluster_peer_reached{node="2",instance="b"}', values: '1x40'}
    promql_expr_test:
      - {eval_time: 20m, expr: *firing}
      - {eval_time: 27m, expr: *firing, exp_samples: [{labels: '{alertname="StoaRelayDown"}', value: 1}]}

  - interval: 1m
    input_series:
      - {series: 'stoa_gateway_requests_refused_total', values: '0x40'}
      - {series: 'stoa_im_requests_refused_total', values: '0x17 5+5x20'}
    promql_expr_test:
      - {eval_time: 20m, expr: *firing}
      - {eval_time: 27m, expr: *firing, exp_samples: [{labels: '{alertname="StoaOverloaded"}', value: 1}]}

  - interval: 1m
    input_series:
      - {series: 'stoa_webhooks_total{result="sent"}', values: '0+9x40'}
      - {series: 'stoa_webhooks_total{result="dropped"}', values: '0x20 1x20'}
    promql_expr_test:
      - {eval_time: 20m, expr: *firing}
      - {eval_time: 22m, expr: *firing, exp_samples: [{labels: '{alertname="StoaWebhooksDropped"}', value: 1}]}

  - interval: 1m
    input_series:
      - {series: 'stoa_push_alarms', values: '0x20 1x20'}
    promql_expr_test:
      - {eval_time: 20m, expr: *firing}
      - {eval_time: 27m, expr: *firing, exp_samples: [{labels: '{alertname="StoaPushRefused"}', value: 1}]}

  - interval: 1m
    input_series:
      - {series: 'stoa_callbacks_oldest_seconds', values: '0x10 60+60x30'}
    promql_expr_test:
      - {eval_time: 20m, expr: *firing}
      - {eval_time: 27m, expr: *firing, exp_samples: [{labels: '{alertname="StoaCallbacksBehind"}', value: 1}]}

  - interval: 1m
    input_series:
      - {series: 'stoa_files_copy_failures_total', values: '0x17 1+1x20'}
    promql_expr_test:
      - {eval_time: 20m, expr: *firing}
      - {eval_time: 30m, expr: *firing, exp_samples: [{labels: '{alertname="StoaFileCopyFailed"}', value: 1}]}

  - interval: 1m
    input_series:
      - {series: 'stoa_storage_objects_under_replicated{collection="files"}', values: '0x9 7x30'}
    promql_expr_test:
      - {eval_time: 20m, expr: *firing}
      - {eval_time: 27m, expr: *firing, exp_samples: [{labels: '{alertname="StoaObjectsLackCopies"}', value: 1}]}

  - interval: 1m
    input_series:
      - {series: 'stoa_storage_objects_unavailable{collection="files"}', values: '0x20 7x20'}
    promql_expr_test:
      - {eval_time: 20m, expr: *firing}
      - {eval_time: 25m, expr: *firing, exp_samples: [{labels: '{alertname="StoaObjectsUnavailable"}', value: 1}]}

  - interval: 1m
    input_series:
      - {series: 'stoa_storage_objects_lost{collection="library"}', values: '0x20 1x20'}
    promql_expr_test:
      - {eval_time: 20m, expr: *firing}
      - {eval_time: 22m, expr: *firing, exp_samples: [{labels: '{alertname="StoaObjectsLost"}', value: 1}]}

  - interval: 1m
    input_series:
      - {series: 'stoa_storage_damaged_copies_total', values: '0x20 1x20'}
    promql_expr_test:
      - {eval_time: 20m, expr: *firing}
      - {eval_time: 22m, expr: *firing, exp_samples: [{labels: '{alertname="StoaCopyDamaged"}', value: 1}]}

  - interval: 1m
    input_series:
      - {series: 'stoa_sms_budget_spent_ratio', values: '0.4x20 0.5x20'}
    promql_expr_test:
      - {eval_time: 20m, expr: *firing}
      - {eval_time: 22m, expr: *firing, exp_samples: [{labels: '{alertname="StoaSmsBudgetHalfSpent"}', value: 1}]}

  - interval: 1m
    input_series:
      - {series: 'stoa_recording_failures_total', values: '0x40'}
      - {series: 'stoa_recording_upload_failures_total', values: '0x20 1x20'}
    promql_expr_test:
      - {eval_time: 20m, expr: *firing}
      - {eval_time: 22m, expr: *firing, exp_samples: [{labels: '{alertname="StoaRecordingFailed"}', value: 1}]}

  - interval: 1m
    input_series:
      - {series: 'stoa_config_reloads_total{outcome="failed"}', values: '0x20 1x20'}
    promql_expr_test:
      - {eval_time: 20m, expr: *firing}
      - {eval_time: 22m, expr: *firing, exp_samples: [{labels: '{alertname="StoaReloadFailed"}', value: 1}]}

  - interval: 1m
    input_series:
      - {series: 'up{instance="edge"}', values: '1x20 0x20'}
      - {series: 'stoa_build_info{instance="edge"}', values: '1x20 stale'}
      - {series: 'stoa_edge_linked{instance="edge"}', values: '1x20 stale'}
    promql_expr_test:
      - {eval_time: 20m, expr: *firing}
      - {eval_time: 40m, expr: *firing, exp_samples: [{labels: '{alertname="StoaEdgeDown"}', value: 1}]}

  - interval: 1m
    input_series:
      - {series: 'stoa_edge_linked', values: '1x19 0x20'}
    promql_expr_test:
      - {eval_time: 20m, expr: *firing}
      - {eval_time: 22m, expr: *firing, exp_samples: [{labels: '{alertname="StoaEdgeWithoutUpstream"}', value: 1}]}
