global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - waverless.rules.yml

scrape_configs:
  - job_name: waverless
    authorization: {credentials_file: waverless.key}
    # The name of the service has an address for each of its containers.
    dns_sd_configs:
      - names: [host]
        type: A
        port: 8080
        refresh_interval: 5s
