# tools/monitoring/prometheus.yml, with the addresses and the key of compose-full.yaml.
global:
  scrape_interval: 15s
  scrape_timeout: 10s
  evaluation_interval: 15s

rule_files:
  - alerts.yml

scrape_configs:
  - job_name: dogfs-gateways
    metrics_path: /-/metrics
    basic_auth: &key
      username: prometheus
      password_file: /keys/metrics/secret
    static_configs:
      - targets: ["gateway:9000"]
        labels: {role: gateway}

  - job_name: dogfs
    basic_auth: *key
    http_sd_configs:
      - url: http://gateway:9000/-/targets
        refresh_interval: 15s
        basic_auth: *key
