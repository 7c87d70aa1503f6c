#!/usr/bin/env bash
# procedures.sh NAME: runs one procedure inside the guest, as a user with sudo, among the files from files.sh.
# The file "uses" has the count that the server must show.
# shellcheck source=internal/testing/guest/testdata/steps.sh
. ./steps.sh
spare_disk=/dev/nvme0n3
trap '[ $? = 0 ] || sudo journalctl --no-pager --lines 40 --unit muster --unit muster-vendor' EXIT

# as_root runs the lines of a code block from the standard input.
as_root() {
  local line
  while read -r line; do
    echo "$line"
    sudo sh -c "${line#\# }" </dev/null
  done
}

apt_get() { sudo DEBIAN_FRONTEND=noninteractive apt-get -qq -o Dpkg::Use-Pty=0 -o APT::Sandbox::User=root "$@"; }

main_pid() { systemctl show --property MainPID --value "$1"; }

import_license() {
  says 'server UUID +([0-9A-F-]+)' sudo muster status
  ./muster-vendor trial --key acme.key --uuid "${BASH_REMATCH[1]}" --license-id 5001 --item-id scans \
    --organization 200001 --product DBR --modules QR -o "$1"
  sudo muster import "$1" --new-project Warehouse --trust "$(sed -n 's/^KeyId: //p' acme.key.pub)"
  sudo muster address set tcp://licenses.test:4808
  sudo muster key 200001-100001 | tee key >/dev/null
  echo 0 >uses
}

# count_and_back_up [FILE] ends a procedure. Each use comes from a new device, which has no stored grant.
count_and_back_up() {
  local want=$(($(<uses) + 1)) backup=${1:-/backups/$SRANDOM.tar.zst}
  HOME=$(mktemp -d) muster use 1 --key key
  says "scans +active +DBR +[a-z-]+ +[0-9]+ +$want " sudo muster item list
  echo $want >uses
  sudo muster backup "$backup"
  test -s "$backup"
}

vendor_is_ready() { sudo muster-vendor signer show --json | grep '"ready": true'; }

install_released() {
  sudo mkdir /backups
  ./muster-vendor keygen --vendor 'Acme Inc' --out acme.key
  apt_get install ./released.deb
  import_license first.lic
  count_and_back_up
}

upgrade() {
  apt_get install ./today.deb
  sudo test "/proc/$(main_pid muster)/exe" -ef /usr/bin/muster || fail "the old program still runs"
  count_and_back_up /backups/muster-tuesday.tar.zst
  cp uses uses-tuesday
}

install_vendor() {
  block sell/activation-server.md 'Install it' | sed "s/systemd-ask-password -n/printf 'the passphrase of a test'/" | as_root
  vendor_is_ready
}

serve_after_reboot() {
  says running sudo systemctl is-system-running --wait
  vendor_is_ready
  count_and_back_up
}

# Both servers refuse a reload and survive SIGHUP. After a SIGTERM that is not from systemd, they start again.
send_signals() {
  local unit before
  before=$(main_pid muster && main_pid muster-vendor)
  for unit in muster muster-vendor; do
    says 'not applicable' refused sudo systemctl reload $unit
    sudo systemctl kill --signal HUP $unit
  done
  vendor_is_ready
  count_and_back_up
  [ "$(main_pid muster && main_pid muster-vendor)" = "$before" ] || fail "SIGHUP ended a server"
  terminate_and_await muster
  terminate_and_await muster-vendor
  vendor_is_ready
  count_and_back_up
}

terminate_and_await() {
  local pid
  pid=$(main_pid "$1")
  sudo sh -c "kill -TERM $pid"
  while [ "$(main_pid "$1")" = "$pid" ] || [[ $(systemctl is-active "$1" || true) = *activating ]]; do sleep 1; done
  systemctl is-active "$1" || fail "$1 did not start again after SIGTERM"
}

restore_vendor() {
  sudo muster-vendor customer set 1001 --name Earlier
  block operate/backup.md 'Back up the activation server' | as_root
  sudo muster-vendor customer set 1002 --name Later
  block operate/backup.md 'Restore the activation server' | as_root
  says Earlier sudo muster-vendor customer list
  refused grep Later output
  vendor_is_ready
  sudo muster-vendor customer set 1003 --name Restored
  sudo muster-vendor backup /backups/restored.db
}

restore_in_place() {
  block operate/backup.md 'Restore$' | as_root
  cp uses-tuesday uses
  count_and_back_up
}

# The disk belongs to the service already, so systemd does not repair the owners of new files on it.
restore_onto_disk() {
  sudo systemctl stop muster
  sudo mount $spare_disk /mnt
  sudo cp -a /var/lib/muster/. /mnt
  sudo umount /mnt
  sudo mount $spare_disk /var/lib/muster
  block operate/backup.md 'Restore$' | as_root
  cp uses-tuesday uses
  count_and_back_up
  return_to_system_disk
}

# The directory under the mount point has the same count: that of the backup, and one use.
return_to_system_disk() {
  sudo systemctl stop muster
  sudo umount /var/lib/muster
}

move_data() {
  sudo mke2fs -qF -t ext4 $spare_disk
  echo "$spare_disk /srv ext4 defaults 0 0" | sudo tee -a /etc/fstab
  sudo mount /srv
  block operate/settings.md 'Move the data directory' | as_root
  count_and_back_up
}

# The drop-in gets the lines that the error names.
open_port_443() {
  says CAP_NET_BIND_SERVICE refused sudo muster portal open licenses.test:443
  { echo '[Service]' && grep -oE '\w+=\w+' output; } | sudo tee /etc/systemd/system/muster.service.d/override.conf
  sudo systemctl daemon-reload
  sudo systemctl restart muster
  sudo muster portal open licenses.test:443
  port_443_answers
  count_and_back_up
}

port_443_answers() { says ready curl -sS --fail --insecure https://licenses.test/readyz; }

serve_moved_after_reboot() {
  serve_after_reboot
  port_443_answers
}

purge() {
  says 'or where you moved them, also after a purge' apt_get purge muster
  refused systemctl is-active muster
  sudo test -s /srv/muster/identity.json
  sudo test -s /var/lib/muster.before-restore/identity.json
  test ! -e /etc/muster
}

install_fresh() {
  sudo rm -rf /etc/systemd/system/muster.service.d /srv/muster /var/lib/muster /var/lib/muster.before-restore
  apt_get install ./today.deb
  says sudo refused muster status
  import_license second.lic
  sudo test -s /var/lib/muster/setup-code
  count_and_back_up
}

"$1"
