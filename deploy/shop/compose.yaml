# Activation server, host, Caddy and the receiver for Stripe on one Linux machine: docs/sell/selling-online.md.
# The values come from the file .env beside this one; see env.example.
name: muster-shop

# All use the machine's network. Only Caddy listens beyond loopback, and it sees the visitors' real addresses.
x-service: &service
  network_mode: host
  restart: unless-stopped

services:
  vendor:
    <<: *service
    build: {context: ../.., dockerfile: deploy/Dockerfile, target: vendor}
    command:
      - serve
      - --vendor=${VENDOR:?copy env.example to .env, and fill it in}
      - --url=https://${PUBLIC_NAME:?}
      - --proxied-from=127.0.0.1/32
      - --backup-dir=/data/backups
    secrets: [passphrase]
    volumes: ["/srv/muster-vendor:/data:z"]
    healthcheck: {test: [CMD, /muster-vendor, status], interval: 10s}

  host:
    <<: *service
    build: {context: ../.., dockerfile: deploy/Dockerfile}
    stop_grace_period: 60s
    environment:
      MUSTER_DATA: /data/muster-data
      MUSTER_BACKUP_DIR: /data/backups
      MUSTER_LISTEN: 127.0.0.1:4808
      MUSTER_HTTP: 127.0.0.1:4880
      MUSTER_HTTP_PROXIED_FROM: 127.0.0.1/32
      MUSTER_DEVICE_ADDRESS: https://${PUBLIC_NAME}/devices
      MUSTER_ADMIN: 127.0.0.1:48080
      MUSTER_ADMIN_TLS: "false"
      MUSTER_VENDOR_KEY: "" # the activation server brings it
    volumes: ["/srv/muster:/data:z"]
    healthcheck: {test: [CMD, /muster, token, list], interval: 10s}

  caddy:
    <<: *service
    image: caddy:2
    environment: [PUBLIC_NAME]
    volumes: ["./Caddyfile:/etc/caddy/Caddyfile:ro,z", "certificates:/data"]

  stripe:
    <<: *service
    build: ../../examples/stripe
    environment: [STRIPE_API_KEY, STRIPE_WEBHOOK_SECRET, MUSTER_VENDOR_TOKEN]

secrets:
  passphrase: {environment: PASSPHRASE}

volumes:
  certificates:
