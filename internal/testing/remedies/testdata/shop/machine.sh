#!/bin/bash
# Completes a machine of ../boot.sh: apt works and starts services, and a passphrase is stored without encryption.
set -eu
[ "$(hostname)" = license-a ] || { echo 'this script is only for the machines of TestSellingOnline'; exit 2; }
umount /var/lib
mount --bind /var/lib /var/lib
rm -f /usr/sbin/policy-rc.d /var/lib/man-db/auto-update /var/lib/apt/lists/*_* /usr/bin/systemctl
ln -s /usr/local/bin/systemctl /usr/bin/
printf '#!/bin/sh\ncat >"$4"\n' | install /dev/stdin /usr/local/bin/systemd-creds
