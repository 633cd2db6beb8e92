# Alerts that must last for days, in steps that keep the test short.
rule_files: [alerts.yml]
evaluation_interval: 12h
tests:
  # A node and an edge are told apart for as long as they are down, and nothing fires once they are no targets.
  - interval: 12h
    input_series:
      - {series: 'up{job="calls",instance="node"}', values: '1 0x19'}
      - {series: 'stoa_build_info{job="calls",instance="node"}', values: '1'}
      - {series: 'up{job="calls",instance="edge"}', values: '1 0x19'}
      - {series: 'stoa_edge_linked{job="calls",instance="edge"}', values: '1'}
    promql_expr_test:
      - eval_time: 10d
        expr: &firing count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: [{labels: '{alertname="StoaNodeDown"}', value: 1}, {labels: '{alertname="StoaEdgeDown"}', value: 1}]
      - {eval_time: 11d, expr: *firing}
