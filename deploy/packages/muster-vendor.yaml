# The activation server's part of nfpm.yaml.
description: |-
  activation server and license tool for software vendors
  muster-vendor signs license files for muster servers. Its activation server
  keeps your sales, and has portals for your staff and your customers.
contents:
  - {src: "${ROOT}/usr", dst: /usr, type: tree, expand: true}
