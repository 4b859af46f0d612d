# Prometheus of compose.yaml: its scrape targets, and the alerts of deploy/prometheus.
global: { scrape_interval: 15s, evaluation_interval: 15s }
scrape_configs:
  - job_name: meridian-edge
    static_configs:
      - { targets: ["eu-1:9180"], labels: { region: eu, edge: eu-1 } }
      - { targets: ["eu-2:9180"], labels: { region: eu, edge: eu-2 } }
      - { targets: ["us-1:9180"], labels: { region: us, edge: us-1 } }
      - { targets: ["ap-1:9180"], labels: { region: ap, edge: ap-1 } }
  - job_name: meridian-control
    scheme: https
    tls_config: { ca_file: /run/meridian/ca.pem }
    static_configs:
      - targets: ["control-eu:7400", "control-us:7400", "control-ap:7400"]
rule_files: [rules/edges.yaml, rules/fleet.yaml]
