# Prometheus for Waverless: prometheus --config.file=prometheus.yml
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - waverless.rules.yml

scrape_configs:
  - job_name: waverless
    authorization: {credentials_file: waverless.key}
    static_configs:
      # Every node of the cluster, at its HTTP address.
      - targets: ["localhost:5000"]
