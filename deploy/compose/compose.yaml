# A cluster of three muster servers, to try it or for three disks on one machine. How to set
# it up: docs/install/containers.md.
name: muster

x-server: &server
  image: muster:latest
  restart: unless-stopped # also after a reboot
  stop_grace_period: 60s
  healthcheck: {test: [CMD, /muster, cluster, status], interval: 10s, start_period: 5m}
  environment:
    MUSTER_LICENSE_FILE: /etc/muster/licenses # license files, and files with activation links
    MUSTER_TRUST: ${MUSTER_TRUST:-}
    MUSTER_DEVICE_ADDRESS: ${MUSTER_DEVICE_ADDRESS:-}
    # The host names of portal, API and metrics: for other containers, and those of this machine.
    MUSTER_ADMIN_HOST: muster-1,muster-2,muster-3,${MUSTER_ADMIN_HOST:-}

# The file vendor.pub is needed only for license files that don't contain their key. Without it, Docker makes an empty folder.
x-mounts:
  - &licenses ./licenses:/etc/muster/licenses:ro,z
  - &vendor-key ./vendor.pub:/etc/muster/vendor.pub:ro,z

x-join: &join
  image: muster:latest

services:
  muster-1:
    <<: *server
    ports: ["4808:4808/tcp", "4808:4808/udp", "48080:48080"]
    volumes: ["muster-1:/data", *licenses, *vendor-key]

  muster-2:
    <<: *server
    ports: ["4818:4808/tcp", "4818:4808/udp", "48081:48080"]
    volumes: ["muster-2:/data", *licenses, *vendor-key]
    depends_on: {join-2: {condition: service_completed_successfully}}

  muster-3:
    <<: *server
    ports: ["4828:4808/tcp", "4828:4808/udp", "48082:48080"]
    volumes: ["muster-3:/data", *licenses, *vendor-key]
    depends_on: {join-3: {condition: service_completed_successfully}}

  # A new node joins with its invitation. One that has joined is left alone.
  join-2:
    <<: *join
    command: [cluster, join, --name=muster-2, --address=muster-2:4809, --invitation-file=/invitations/muster-2]
    volumes: ["muster-2:/data", "./invitations:/invitations:ro,z"]

  join-3:
    <<: *join
    command: [cluster, join, --name=muster-3, --address=muster-3:4809, --invitation-file=/invitations/muster-3]
    volumes: ["muster-3:/data", "./invitations:/invitations:ro,z"]

volumes:
  muster-1:
  muster-2:
  muster-3:
