# Scrapes three nodes on one machine; see docs/guides/production.md.

global:
  scrape_interval: 2s
rule_files: [alerts.yml]
scrape_configs:
  - job_name: stoa
    static_configs:
      - targets: ["127.0.0.1:8100", "127.0.0.1:8200", "127.0.0.1:8300"]
