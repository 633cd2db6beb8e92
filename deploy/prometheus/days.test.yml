# Alerts that wait for days, in steps that keep the test short.
rule_files: [alerts.yml]
evaluation_interval: 12h
tests:
  - interval: 12h
    input_series:
      - {series: 'stoa_build_info{version="1"}', values: '1x4'}
      - {series: 'stoa_build_info{version="2"}', values: '1x4'}
    promql_expr_test:
      - eval_time: 12h
        expr: &firing count by (alertname) (ALERTS{alertstate="firing"})
      - {eval_time: 1d, expr: *firing, exp_samples: [{labels: '{alertname="StoaVersionsDiffer"}', value: 1}]}

  - interval: 12h
    input_series:
      - {series: 'stoa_feature_level', values: '0x30'}
      - {series: 'stoa_feature_level_supported', values: '1x30'}
    promql_expr_test:
      - {eval_time: 13d, expr: *firing}
      - {eval_time: 14d, expr: *firing, exp_samples: [{labels: '{alertname="StoaFeatureLevelHeld"}', value: 1}]}

  # The second cluster has never had a backup.
  - interval: 12h
    input_series:
      - {series: 'stoa_backup_last_success_timestamp_seconds{job="backed-up"}', values: '1x4'}
      - {series: 'stoa_backup_last_success_timestamp_seconds{job="never"}', values: '0x4'}
    promql_expr_test:
      - {eval_time: 36h, expr: *firing}
      - {eval_time: 2d, expr: *firing, exp_samples: [{labels: '{alertname="StoaBackupOld"}', value: 1}]}

  # An edge of another version is no unfinished upgrade of the cluster.
  - interval: 12h
    input_series:
      - {series: 'stoa_build_info{instance="node",version="2"}', values: '1x4'}
      - {series: 'stoa_build_info{instance="edge",version="1"}', values: '1x4'}
      - {series: 'stoa_edge_linked{instance="edge"}', values: '1x4'}
    promql_expr_test:
      - {eval_time: 2d, expr: *firing}
