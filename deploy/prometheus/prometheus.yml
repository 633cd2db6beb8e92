# A Prometheus for one cluster. Scrape every node and edge directly, never through a load balancer.
# List this machine's address in their `metrics_addresses`.
global:
  scrape_interval: 15s
  evaluation_interval: 15s
rule_files: [alerts.yml]
scrape_configs:
  - job_name: stoa
    static_configs:
      - targets: ["a.example.org:7880", "b.example.org:7880", "c.example.org:7880"]
