# For the profile "dashboards" of compose.yaml.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - rules.yml

scrape_configs:
  - job_name: muster
    static_configs:
      - targets: ["muster.dashboards:9464"]
