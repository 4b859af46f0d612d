# An example for Prometheus: the scrape targets, and the alerts. The addresses are those of `admin` in the configurations of the
# edges and name servers, and of `listen` in that of a control node. The alerts need job names that begin like these.
# Longer intervals make alerts later, and graphs of Grafana empty (`timeInterval` of its data source).
global:
  scrape_interval: 15s
  evaluation_interval: 15s
  # The address at which you publish Meridian's folder docs. Each alert's `runbook_url` begins with it.
  external_labels: { docs_url: "https://git.example.test/meridian/blob/main/docs" }
scrape_configs:
  # Edges that have joined a control plane need no list here: docs/operate/monitoring.md has a job that discovers them.
  - job_name: meridian-edge
    static_configs:
      - targets: ["10.0.1.11:9180"]
        labels: { region: eu-west, edge: eu-west-1 }
      - targets: ["10.0.1.12:9180"]
        labels: { region: eu-west, edge: eu-west-2 }
      - targets: ["10.0.2.11:9180"]
        labels: { region: us-east, edge: us-east-1 }
  - job_name: meridian-control
    scheme: https
    # The output of `meridian token make --name prometheus --role viewer`.
    authorization: { type: Bearer, credentials_file: /etc/prometheus/meridian.token }
    tls_config: { ca_file: /etc/prometheus/meridian-ca.pem }
    static_configs:
      - targets: ["10.0.1.2:7400"]
  - job_name: meridian-dns
    static_configs:
      - targets: ["10.0.1.3:9180"]
rule_files: [edges.yaml, fleet.yaml]
