#!/bin/bash
# setup.sh VENDOR NAME: sets up the packages muster, muster-vendor and caddy as activation server, host and proxy under
# one public name. See docs/sell/selling-online.md. After a failure, run it again.
set -Eeuo pipefail
cd "$(dirname "$0")"
vendor=${1-} name=${2-}
backups=/var/backups/muster host_data=/var/lib/muster host_settings=/etc/muster/muster.yaml
trap 'fail "a step failed; \"journalctl -e\" shows the logs. Mend the cause, and run this again"' ERR

fail() {
  echo "setup.sh: $*" >&2
  exit 1
}

drop_in_of() { echo "/etc/systemd/system/$1.service.d/shop.conf"; }

# drop_in SERVICE LINE...: gives a service its folder for backups, and further settings.
drop_in() {
  install -d -m 0700 -o "$1" -g "$1" "$backups/$1"
  printf '%s\n' '[Service]' "ReadWritePaths=-$backups/$1" "${@:2}" | install -D -m 0644 /dev/stdin "$(drop_in_of "$1")"
  systemctl daemon-reload
}

start() {
  systemctl enable --quiet "$1"
  systemctl restart "$1"
}

check() {
  [[ $# = 2 && $vendor =~ ^[^[:cntrl:]]+$ && $name =~ ^[a-z0-9-]+(\.[a-z0-9-]+)+$ ]] ||
    fail 'give your company and the public name in lower case, as in: setup.sh "Acme Inc" licenses.example.com'
  [ "$(id -u)" = 0 ] || fail "it needs root; run it with sudo"
  for program in muster muster-vendor caddy systemd-creds; do
    command -v $program >/dev/null || fail "$program is missing; install muster, muster-vendor, caddy, and systemd 250 or newer"
  done
  if has_other_server; then
    fail "this machine has a server in use already, and nothing was changed; take a new machine, or see \"muster help hosting\""
  fi
}

has_other_server() {
  [[ ! -e $(drop_in_of muster-vendor) && -e /etc/muster-vendor.passphrase ]] && return
  [ ! -e "$(drop_in_of muster)" ] || return 1
  grep -qx "data: $host_data" $host_settings || return 0
  [ -e $host_data/identity.json ] || return 1
  systemctl start muster
  [[ $(muster license list --json) != *'"licenseFiles": []'* ]]
}

store_passphrase() {
  local passphrase again
  IFS= read -rsp 'Passphrase of your signing key: ' passphrase || true
  IFS= read -rsp $'\nThe same again: ' again || true
  echo >&2
  [[ -n $passphrase && $passphrase = "$again" ]] || fail "the passphrases are empty or differ; run this again"
  printf %s "$passphrase" | systemd-creds encrypt --name=passphrase - /etc/muster-vendor.passphrase
}

start_activation_server() {
  drop_in muster-vendor ExecStart= "ExecStart=/usr/bin/muster-vendor serve --data /var/lib/muster-vendor \
--vendor \${VENDOR} --url https://$name --proxied-from 127.0.0.1/32 --backup-dir $backups/muster-vendor"
  if ! systemctl is-active --quiet muster-vendor; then
    sed 's/["\\$`]/\\&/g; s/.*/VENDOR="&"/' <<<"$vendor" >/etc/muster-vendor.env
    store_passphrase
  fi
  start muster-vendor
}

# The Debian package has started an empty server that is bound to this machine. A host must be able to move.
set_empty_server_aside() {
  systemctl stop muster
  [ ! -e $host_data/identity.json ] || find $host_data/ -mindepth 1 -maxdepth 1 ! -name lost+found \
    -exec mv -t "$(mktemp -d $host_data.unused.XXXX)" {} +
}

start_host() {
  [ -e "$(drop_in_of muster)" ] || set_empty_server_aside
  for setting in 'binding: key' 'listen: 127.0.0.1:4808' 'http: 127.0.0.1:4880' 'http-proxied-from: 127.0.0.1/32' \
    "device-address: https://$name/devices" "backup-dir: $backups/muster"; do
    sed -i "/^${setting%%:*}:/d" $host_settings
    echo "$setting" >>$host_settings
  done
  drop_in muster
  start muster
}

connect_host() {
  [[ $(muster-vendor host list) != *host1* ]] || return 0
  muster token create --name "vendor-$(date +%s)" --scope write 2>/dev/null |
    muster-vendor host add host1 --address http://127.0.0.1:48080 >/dev/null
}

# Other sites of this Caddy stay.
start_proxy() {
  local import='import /etc/caddy/muster.caddyfile'
  sed "s/{\$PUBLIC_NAME}/$name/" Caddyfile | install -m 0644 /dev/stdin /etc/caddy/muster.caddyfile
  grep -qxF "$import" /etc/caddy/Caddyfile || printf '\n%s\n' "$import" >>/etc/caddy/Caddyfile
  systemctl enable --quiet caddy
  systemctl reload-or-restart caddy
}

check "$@"
start_activation_server
start_host
connect_host
start_proxy
cat <<END
Your program needs the portal https://$name and this vendor key:

$(muster-vendor signer key)

Keep your passphrase and a copy of /var/lib/muster-vendor/secrets.key in a safe place.
Both servers back themselves up into $backups. Copy that folder to another machine every day.
END
