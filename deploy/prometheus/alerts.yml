# Alerts for Stoa. Each cluster is one Prometheus job, of any name, with its edges.
# The nodes judge their health themselves, and stoa_findings counts what they find. So there are rules of their own
# only for what nobody can report: a process that does not answer, and an edge that is cut off.
groups:
  - name: stoa
    rules:
      # A target that is down has no metrics, so these two remember what it was for as long as it is a target.
      # A job none of whose targets was ever up is known only by "stoa" in its name.
      - record: job:stoa_build_info:seen
        expr: |
          group by (job) (stoa_build_info or up{job=~"(?i).*stoa.*"})
          or group by (job) (last_over_time(job:stoa_build_info:seen[1d]) and on (job) up)

      # Only edges have stoa_edge_linked.
      - record: instance:stoa_edge_linked:seen
        expr: |
          group by (job, instance) (stoa_edge_linked)
          or group by (job, instance) (last_over_time(instance:stoa_edge_linked:seen[1d]) and on (job, instance) up == 0)

      # Every node counts the findings of the whole cluster.
      - alert: StoaCritical
        expr: max by (job, kind) (stoa_findings{severity="critical"} unless on (job, instance) stoa_edge_linked) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Critical finding {{ $labels.kind }}. stoa cluster status has its cause and its remedy."
          runbook: "docs/operating/on-call.md"

      # The wait outlasts a restart, an election and a usual recovery.
      - alert: StoaWarning
        expr: max by (job, kind) (stoa_findings{severity="warning"} unless on (job, instance) stoa_edge_linked) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Finding {{ $labels.kind }}. stoa cluster status has its cause and its remedy."
          runbook: "docs/operating/on-call.md"

      - alert: StoaHealthUnknown
        expr: stoa_build_info unless on (job, instance) stoa_findings
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} reports no findings. It may be stuck."
          runbook: "docs/operating/monitoring.md#if-it-does-not-work"

      - alert: StoaNodeDown
        expr: up == 0 and on (job) job:stoa_build_info:seen unless on (job, instance) instance:stoa_edge_linked:seen
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not answer scrapes."
          runbook: "docs/operating/on-call.md#a-node-stops-or-does-not-start"

      - alert: StoaEdgeDown
        expr: up == 0 and on (job, instance) instance:stoa_edge_linked:seen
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

      # An edge is no member, so the status does not list what it finds.
      - alert: StoaEdgeWarning
        expr: sum by (job, instance, kind) (stoa_findings and on (job, instance) stoa_edge_linked) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The edge {{ $labels.instance }} has the finding {{ $labels.kind }}."
          runbook: "docs/reference/operating.md#health-findings"
