# Each alert is silent at first, and then the only one to fire: promtool test rules *.test.yml
rule_files: [alerts.yml]
tests:
  # Two nodes see the same finding, which is one alert.
  - interval: 1m
    input_series:
      - {series: 'stoa_findings{instance="a",kind="none",severity="ok"}', values: '0x40'}
      - {series: 'stoa_findings{instance="a",kind="noQuorum",severity="critical"}', values: '_x21 1x20'}
      - {series: 'stoa_findings{instance="b",kind="noQuorum",severity="critical"}', values: '_x21 1x20'}
    promql_expr_test:
      - eval_time: 21m
        expr: &firing count by (alertname) (ALERTS{alertstate="firing"})
      - {eval_time: 22m, expr: *firing, exp_samples: [{labels: '{alertname="StoaCritical"}', value: 1}]}

  - interval: 1m
    input_series:
      - {series: 'stoa_findings{kind="draining",severity="warning"}', values: '_x10 1x3 stale'}
      - {series: 'stoa_findings{kind="bucketFailing",severity="warning"}', values: '_x12 1x20'}
    promql_expr_test:
      - {eval_time: 16m, expr: *firing}
      - {eval_time: 20m, expr: *firing, exp_samples: [{labels: '{alertname="StoaWarning"}', value: 1}]}

  - interval: 1m
    input_series:
      - {series: 'stoa_build_info{instance="a"}', values: '1x40'}
      - {series: 'stoa_findings{instance="a",kind="none",severity="ok"}', values: '0x20 stale'}
    promql_expr_test:
      - {eval_time: 30m, expr: *firing}
      - {eval_time: 40m, expr: *firing, exp_samples: [{labels: '{alertname="StoaHealthUnknown"}', value: 1}]}

  - interval: 1m
    input_series:
      - {series: 'up{job="calls"}', values: '1x10 0x20'}
      - {series: 'stoa_build_info{job="calls"}', values: '1x10 stale'}
      - {series: 'up{job="other"}', values: '0x40'}
    promql_expr_test:
      - {eval_time: 10m, expr: *firing}
      - {eval_time: 30m, expr: *firing, exp_samples: [{labels: '{alertname="StoaNodeDown"}', value: 1}]}

  # Targets that were never up: one beside a node that runs, and one in a job that is named for Stoa.
  - interval: 1m
    input_series:
      - {series: 'up{job="calls",instance="a"}', values: '1x10'}
      - {series: 'stoa_build_info{job="calls",instance="a"}', values: '1x10'}
      - {series: 'up{job="calls",instance="b"}', values: '0x10'}
      - {series: 'up{job="stoa-eu",instance="c"}', values: '0x10'}
    promql_expr_test:
      - {eval_time: 5m, expr: *firing, exp_samples: [{labels: '{alertname="StoaNodeDown"}', value: 2}]}

  - interval: 1m
    input_series:
      - {series: 'up{job="stoa",instance="edge"}', values: '1x10 0x20'}
      - {series: 'stoa_build_info{job="stoa",instance="edge"}', values: '1x10 stale'}
      - {series: 'stoa_edge_linked{job="stoa",instance="edge"}', values: '1x10 stale'}
    promql_expr_test:
      - {eval_time: 10m, expr: *firing}
      - {eval_time: 30m, expr: *firing, exp_samples: [{labels: '{alertname="StoaEdgeDown"}', value: 1}]}

  - interval: 1m
    input_series:
      - {series: 'stoa_edge_linked', values: '1x19 0x20'}
    promql_expr_test:
      - {eval_time: 20m, expr: *firing}
      - {eval_time: 22m, expr: *firing, exp_samples: [{labels: '{alertname="StoaEdgeWithoutUpstream"}', value: 1}]}

  - interval: 1m
    input_series:
      - {series: 'stoa_edge_linked{instance="edge"}', values: '1x40'}
      - {series: 'stoa_findings{instance="edge",kind="none",severity="ok"}', values: '0x40'}
      - {series: 'stoa_findings{instance="edge",kind="certificateExpired",severity="critical"}', values: '_x20 1x20'}
    promql_expr_test:
      - {eval_time: 22m, expr: *firing}
      - {eval_time: 30m, expr: *firing, exp_samples: [{labels: '{alertname="StoaEdgeWarning"}', value: 1}]}
