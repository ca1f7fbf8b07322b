# Where compose-full.yaml mounts the dashboard.
apiVersion: 1
providers:
  - name: DogFS
    type: file
    options:
      path: /etc/grafana/dashboards
