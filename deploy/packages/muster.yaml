# The license server's part of nfpm.yaml.
description: |-
  self-hosted license server
  muster serves software licenses inside your own network: import a license
  file from your vendor, give license keys to applications, and see usage.
  It needs no access to the internet.
contents:
  - {src: "${ROOT}/usr", dst: /usr, type: tree, expand: true}
  - {dst: /etc/muster, type: dir}
  - {src: settings.yaml, dst: /etc/muster/muster.yaml, type: "config|noreplace"}
