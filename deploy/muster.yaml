# Settings of the muster server. Every flag of "muster serve" can stand here, without
# the dashes; "muster help settings" explains them. After a change, run
#   systemctl restart muster
data: /var/lib/muster

# The device port, TCP and UDP:
#listen: ":4808"

# Licenses and addresses without a manual step:
#license-file: /etc/muster/licenses
#trust: FINGERPRINT
#device-address: tcp://licenses.example.com:4808

# The portal is for this machine alone. "muster portal open NAME" adds a port for other PCs. Or move this one:
#admin: ":48080"
#admin-tls: true
