# An example: how Prometheus scrapes muster, with the rules beside this file.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - rules.yml

scrape_configs:
  - job_name: muster
    static_configs:
      # For a cluster, list each node. A load balancer would hide the leader, whose metrics most alerts need.
      - targets: ["127.0.0.1:48080"]
    # Make this file, beside this one and readable by Prometheus:
    #   muster token create --name prometheus --scope metrics >muster.token
    authorization:
      credentials_file: muster.token
    # A target's host name must be in the server's setting admin-host (MUSTER_ADMIN_HOST).
    # Another machine or a container needs admin-tls. Copy admin.crt from the server's data directory:
    # scheme: https
    # tls_config:
    #   ca_file: /etc/prometheus/admin.crt
