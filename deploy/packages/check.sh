#!/usr/bin/env bash
# Installs, upgrades, removes and purges the packages in a copy of this machine's root, as
# docs/install/linux.md says: check.sh DIRECTORY, which has old.deb, new.deb, old.rpm, new.rpm,
# vendor.deb, vendor.rpm, and the programs muster-vendor and scanner. As root, on Debian, with rpm. Nothing of the
# machine is changed.
set -euo pipefail

if [ -z "${COPY-}" ]; then
  exec env COPY=/mnt unshare --mount --pid --net --fork "$0" "$(realpath "$1")"
fi
mount -t tmpfs tmpfs "$COPY"
mkdir "$COPY"/{upper,work,root}
mount -t overlay overlay -o "lowerdir=/,upperdir=$COPY/upper,workdir=$COPY/work" "$COPY/root"
rm -f "$COPY/root/var/lib/man-db/auto-update" # an index of all manuals takes minutes
mount -t proc proc "$COPY/root/proc"
mount --rbind /dev "$COPY/root/dev"
ip link set lo up
mkdir "$COPY/root/packages"
cp "$1"/* "$COPY/root/packages"

in_copy() { chroot "$COPY/root" "$@"; }
says() { # says TEXT COMMAND...: the command succeeds and prints the text
  local text=$1 out
  shift
  out=$("$@" 2>&1) || { echo "$*: failed: $out"; exit 1; }
  grep -qF -- "$text" <<<"$out" || { echo "$*: expected \"$text\" in: $out"; exit 1; }
}

# serve starts the server as its unit does, and waits until it serves.
serve() {
  local unit=$COPY/root/usr/lib/systemd/system/muster.service
  in_copy install -d -m 0700 -o muster -g muster /var/lib/muster # StateDirectory
  # shellcheck disable=SC2046
  exec 3< <(exec chroot --userspec=muster:muster "$COPY/root" $(sed -n 's/^ExecStart=//p' "$unit") --binding key --admin 127.0.0.1:0 2>&1)
  server=$!
  while read -r line <&3; do
    if [ "$line" = ready ]; then return; fi
    echo "server: $line"
  done
  echo "the server did not start"
  exit 1
}
stop() { kill "$server" && cat <&3 >/dev/null; }
uuid() { in_copy muster status | sed -n 's/^server UUID *//p'; }

# license imports a license for this server, with the vendor's commands and the guide's.
license() {
  in_copy sh -eu >/dev/null <<END
cd /packages
./muster-vendor keygen --vendor "Acme Inc" --out acme.key
./muster-vendor draft --key acme.key --license-id 100001 --organization 200001 --product DBR --modules QR --charge-way device-yearly --quota 5 --expiry $(date --date="next year" +%F) -o draft.lic
./muster-vendor activate --key acme.key --uuid "$1" draft.lic -o acme.lic
muster import acme.lic --new-project Warehouse --trust \$(sed -n 's/^KeyId: //p' acme.key.pub)
muster address set tcp://127.0.0.1:4808
muster key 200001-100001 >scanner.key
END
}
scan() { in_copy sh -c "cd /packages && ./scanner $1"; }

echo "== deb: install"
apt() { in_copy apt-get -qq -o APT::Sandbox::User=root "$@"; }
apt install /packages/old.deb
says "muster" in_copy muster version
says "drwxr-x---" in_copy ls -ld /etc/muster
test -s "$COPY/root/usr/share/man/man1/muster-serve.1.gz"
test -s "$COPY/root/usr/share/bash-completion/completions/muster"
echo "# changed by the operator" >>"$COPY/root/etc/muster/muster.yaml"
serve
before=$(uuid)
test -n "$before"
test -s "$COPY/root/var/lib/muster/setup-code"
license "$before"
says "3 scans counted" scan 3
says '"passwordSet": true' in_copy muster project list --json
stop

echo "== deb: upgrade"
apt install /packages/new.deb
grep -q "changed by the operator" "$COPY/root/etc/muster/muster.yaml"
serve
test "$(uuid)" = "$before"
says "2 scans counted" scan 2
says '"uses": 5' in_copy muster item list --json
stop

echo "== deb: remove and purge"
says "stay in /var/lib/muster" apt remove muster
test -s "$COPY/root/var/lib/muster/identity.json"
apt purge muster
test ! -e "$COPY/root/etc/muster"

echo "== deb: install after a purge"
apt install /packages/new.deb
serve
test "$(uuid)" = "$before"
says '"uses": 5' in_copy muster item list --json
says manual in_copy muster backups now
stop
says "also after a purge" apt purge muster
test -n "$(ls "$COPY/root/var/lib/muster/backups")"
rm -r "$COPY/root/var/lib/muster"

echo "== rpm: install, upgrade, remove"
rpm() { in_copy rpm --nodeps "$@"; } # Debian knows nothing of their names
rpm -i /packages/old.rpm
echo "# changed by the operator" >>"$COPY/root/etc/muster/muster.yaml"
serve
before=$(uuid)
stop
rpm -U /packages/new.rpm
says "drwxr-x---" in_copy ls -ld /etc/muster
grep -q "changed by the operator" "$COPY/root/etc/muster/muster.yaml"
serve
test "$(uuid)" = "$before"
stop
says "stay in /var/lib/muster" rpm -e muster
test -s "$COPY/root/var/lib/muster/identity.json"

echo "== the activation server: no removal deletes data, neither its own nor that of the license server"
says "to start the server" apt install /packages/vendor.deb
test -s "$COPY/root/usr/share/man/man1/muster-vendor-serve.1.gz"
in_copy install -D -o muster-vendor /dev/null /var/lib/muster-vendor/activation.db
says "also after a purge" apt purge muster-vendor
in_copy userdel muster-vendor
rpm -i /packages/vendor.rpm
says "muster-vendor" in_copy runuser -u muster-vendor -- /usr/bin/muster-vendor --version
says "stay in /var/lib/muster-vendor" rpm -e muster-vendor
test -e "$COPY/root/var/lib/muster-vendor/activation.db"
test -s "$COPY/root/var/lib/muster/identity.json"
echo "== all is well"
