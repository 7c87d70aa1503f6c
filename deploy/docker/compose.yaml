# One muster server. How to set it up: docs/install/containers.md.
name: muster-server

services:
  muster:
    build: {context: ../.., dockerfile: deploy/Dockerfile}
    image: muster
    pull_policy: never
    restart: unless-stopped # also after a reboot
    stop_grace_period: 60s
    working_dir: /etc/muster
    env_file: .env # further settings, such as MUSTER_BACKUP_DIR
    environment:
      MUSTER_DEVICE_ADDRESS: ${MUSTER_DEVICE_ADDRESS:-${HOST_NAME:?write this machine's name into .env, as HOST_NAME=NAME}:4808}
      MUSTER_ADMIN_HOST: ${HOST_NAME},${MUSTER_ADMIN_HOST:-}
      MUSTER_METRICS_LISTEN: muster.dashboards:9464 # only in that network
      MUSTER_METRICS_OPEN: "true"
    ports: ["4808:4808/tcp", "4808:4808/udp", "48080:48080"]
    volumes: ["muster:/data", "./licenses:/etc/muster/licenses:ro,z"]
    networks: {default: {}, dashboards: {aliases: [muster.dashboards]}}
    healthcheck: {test: [CMD, /muster, token, list], interval: 10s, start_period: 5m}

  # These two start only with "--profile dashboards": see docs/install/containers.md.
  prometheus:
    profiles: [dashboards]
    image: prom/prometheus:v3.5.0
    restart: unless-stopped
    volumes:
      - ./prometheus.yml:/etc/prometheus/prometheus.yml:ro,z
      - ../prometheus/rules.yml:/etc/prometheus/rules.yml:ro,z
      - prometheus:/prometheus
    networks: [dashboards]

  grafana:
    profiles: [dashboards]
    image: grafana/grafana:12.4.12
    restart: unless-stopped
    # Without a password, Grafana would take "admin".
    entrypoint: [sh, -c, ': "$${GF_SECURITY_ADMIN_PASSWORD:?write GRAFANA_PASSWORD=PASSWORD into .env}"; exec /run.sh']
    environment:
      GF_SECURITY_ADMIN_PASSWORD: ${GRAFANA_PASSWORD:-}
      GF_METRICS_ENABLED: "false" # Grafana's own metrics would need no password
    ports: ["3000:3000"]
    volumes:
      - ./grafana/datasource.yaml:/etc/grafana/provisioning/datasources/muster.yaml:ro,z
      - ./grafana/dashboards.yaml:/etc/grafana/provisioning/dashboards/muster.yaml:ro,z
      - ../grafana:/etc/grafana/muster:ro,z
      - grafana:/var/lib/grafana
    networks: [default, dashboards]

networks:
  dashboards: {internal: true} # no other machine reaches it

volumes:
  muster: {name: muster} # also the volume of "docker run -v muster:/data"
  prometheus:
  grafana:
