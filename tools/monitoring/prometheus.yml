# Prometheus for one DogFS cluster. Replace ACCESS_KEY and both 127.0.0.1:9000; README.md has the steps.
global:
  scrape_interval: 15s
  scrape_timeout: 10s  # at least 5s: without a leader a gateway waits 4s before it answers
  evaluation_interval: 15s

rule_files:
  - alerts.yml

scrape_configs:
  # Every gateway by its own address, not through a load balancer.
  - job_name: dogfs-gateways
    scheme: http
    metrics_path: /-/metrics
    basic_auth: &key
      username: ACCESS_KEY
      password_file: dogfs-secret
    static_configs:
      - targets: ["127.0.0.1:9000"]
        labels: {role: gateway}

  # The cluster and its servers, through one address: a gateway or, better, their load balancer.
  - job_name: dogfs
    scheme: http
    basic_auth: *key
    http_sd_configs:
      - url: http://127.0.0.1:9000/-/targets
        refresh_interval: 15s
        basic_auth: *key
