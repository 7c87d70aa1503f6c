#!/usr/bin/env bash
# containers.sh NAME: runs one procedure inside the guest with Docker, among the files from dockerfiles.sh.
# This machine is "guest", 192.0.2.2. Devices run on another PC, which is a network namespace.
# shellcheck source=internal/testing/guest/testdata/steps.sh
. ./steps.sh
manual=~/archive/docs PATH=~/archive:$PATH
export COMPOSE_PROGRESS=quiet BUILDKIT_PROGRESS=quiet
trap '[ $? = 0 ] || docker ps -aq | xargs -rn 1 docker logs --tail 20' EXIT

# printed PAGE HEADING [N]: the commands of a code block, one in each line.
printed() { block "$@" | sed -z 's/\\\n *//g; s/&&\n */\&\& /g' | sed -E 's/^[$#] //; s/=HOST\b/=guest/g; s/license-a/guest/g'; }

# follow runs the commands on its standard input. Afterwards, this shell is in the folder that they changed to.
follow() {
  local line
  while read -r line; do
    echo "\$ $line"
    eval "$line" </dev/null || fail "the printed line failed: $line"
  done
}

eventually() {
  for _ in {1..100}; do
    "$@" &>"$output" && return
    sleep 3
  done
  fail "$* still fails: $(<"$output")"
}

pc() { sudo ip netns exec pc env HOME="$(mktemp -d)" PATH="$PATH" "$@"; }

use() { pc muster use "$1" --key ~/key; }

# inside runs a command in the container "muster", or in the service $service of the current folder.
inside() {
  if [ -e compose.yaml ]; then docker compose exec -T "${service:-muster}" muster "$@"; else docker exec -i muster /muster "$@"; fi
}

counted() { says ": $1 of 10,000 scans" inside item list; }

healthy() { refused grep 'warning' <(inside status 2>&1) || fail "the status has a warning"; }

fingerprint() { sed -n 's/^KeyId: //p' ~/acme.key.pub; }

sign_license() {
  says 'server UUID +([0-9A-F-]+)' inside status
  muster-vendor trial --key ~/acme.key --uuid "${BASH_REMATCH[1]}" --organization 200001 --product DBR --charge-way scan -o "$1"
}

remove_all() {
  docker ps -aq | xargs -r docker rm -f
  docker volume prune --all --force
  docker network prune --force
}

# stand_in NAME FOLDER [INSTRUCTION...]: an image of a folder's files and a shell.
stand_in() {
  local instruction changes=()
  for instruction in "${@:3}"; do changes+=(--change "$instruction"); done
  install -D /usr/bin/busybox "$2/bin/busybox"
  for name in sh ln mkdir; do ln -sf busybox "$2/bin/$name"; done
  tar -c -C "$2" . | docker import "${changes[@]}" - "$1"
}

# stand_in_for_go PROGRAM...: its make links to built programs, so a clone's Dockerfile runs unchanged.
stand_in_for_go() {
  local root
  root=$(mktemp -d)
  install -D -t "$root/built" "$@"
  install -D -m 0644 -t "$root/etc/ssl/certs" /etc/ssl/certs/ca-certificates.crt
  for name in bin/go usr/bin/env; do echo '#!/bin/sh' | install -D /dev/stdin "$root/$name"; done
  printf '#!/bin/sh\nln -s /built bin\n' | install /dev/stdin "$root/bin/make"
  stand_in "$(grep -om1 'golang:[^ ]*' ~/clone/deploy/Dockerfile)" "$root"
}

image_of() { grep -om1 "$1:[^ ]*" ~/archive/deploy/docker/compose.yaml; }

prepare() {
  sudo systemctl start docker
  docker version --format 'Docker {{.Server.Version}}' && docker compose version
  sudo ip netns add pc
  sudo ip link add lan type veth peer eth0 netns pc
  sudo ip address add 192.0.2.2/24 dev lan && sudo ip link set lan up
  printf '%s\n' 'address add 192.0.2.1/24 dev eth0' 'link set eth0 up' 'route add default via 192.0.2.2' | sudo ip -n pc -batch -
  echo '192.0.2.2 guest' | sudo install -D -m 0644 /dev/stdin /etc/netns/pc/hosts
  muster-vendor keygen --vendor 'Acme Inc' --out acme.key
}

# confirm_import SCREEN: the keyboard of a terminal whose output is in the file SCREEN.
confirm_import() {
  eventually grep -F '[y/N]' "$1"
  echo y
  eventually grep imported "$1"
}

# The archive's Dockerfile needs no stand-in.
first_start() {
  cd archive
  follow < <(printed install/containers.md 'One server with Docker')
  sign_license licenses/acme.lic
  confirm_import ~/screen | script -qefc "$(printed install/containers.md 'One server with Docker' 2 | head -n 1)" ~/screen
  eval "$(printed install/containers.md 'One server with Docker' 2 | tail -n 1)" >~/key
  says 'passed +udp' pc muster check ~/key --timeout 60s
  use 7
  counted 7
  healthy
  echo 'a password of a test' | inside reset-admin
  docker compose cp muster:/data/admin.crt ~/admin.crt
  says ready pc curl -sS --fail --cacert ~/admin.crt https://guest:48080/readyz
}

back_up() {
  cd archive/deploy/docker
  follow < <(printed operate/backup.md 'Back up a container')
  sha256sum backups/* >~/sums
  says '^600$' stat -c %a backups/*
  use 5
  docker compose stop
  says '^0$' docker inspect -f '{{.State.ExitCode}}' muster-server-muster-1
  printed operate/backup.md 'Back up a container' | refused bash -e
  printed operate/backup.md 'Back up a container' | tail -n 1 | follow
  sha256sum -c ~/sums
  says 'all of it is intact' docker compose run --rm muster verify /data
}

restore() { follow < <(printed operate/backup.md 'Restore a container' | sed "s|backups/FILE|$1|"); }

restore_first() {
  cd archive/deploy/docker
  restore backups/*
  counted 7
  use 100
  counted 107
}

# The new image comes from a clone.
upgrade() {
  local before
  before=$(docker inspect -f '{{.Image}}' muster-server-muster-1)
  stand_in_for_go archive/muster archive/muster-vendor
  cp archive/deploy/docker/.env clone/deploy/docker/
  cd clone/deploy/docker
  printed install/containers.md 'One server with Docker' | tail -n 1 | follow
  [ "$(docker inspect -f '{{.Image}}' muster-server-muster-1)" != "$before" ] || fail "the old image still runs"
  counted 107
  healthy
}

restore_again() {
  cd clone/deploy/docker
  restore ~/archive/deploy/docker/backups/*
  use 1
  counted 8
  eval "$(grep -o 'sudo rm -r [^`]*' "$manual/reference/containers.md")"
  healthy
}

prometheus_says() { docker run --rm --network muster-server_dashboards "$(image_of grafana/grafana)" wget -qO- "$1" | grep -E "$2"; }

scraped() { prometheus_says "$(grep -o 'http://prom.*' grafana/datasource.yaml)/api/v1/query?query=muster_item_used" "\"$1\"\\]"; }

dashboards() {
  local address
  install -d -m 0777 prometheus/prometheus
  stand_in "$(image_of prom/prometheus)" prometheus 'USER 65534' 'ENTRYPOINT ["/usr/bin/prometheus"]' \
    'CMD ["--config.file=/etc/prometheus/prometheus.yml", "--storage.tsdb.path=/prometheus"]'
  printf '#!/bin/sh\necho started with /etc/grafana/muster/* /etc/grafana/provisioning/*/*\nexec busybox sleep inf\n' |
    install -D /dev/stdin grafana/run.sh
  stand_in "$(image_of grafana/grafana)" grafana 'ENTRYPOINT ["busybox"]' 'STOPSIGNAL SIGKILL'
  cd clone/deploy/docker
  says 'write GRAFANA_PASSWORD' refused docker compose run --rm grafana
  printed install/containers.md 'Dashboards with Compose' | follow
  eventually scraped 8
  prometheus_says http://prometheus:9090/api/v1/rules MusterDown >/dev/null
  says 'started with .*overview.json .*dashboards/muster.yaml .*datasources/muster.yaml' docker compose logs grafana
  docker compose restart muster
  docker compose up --wait
  use 1
  eventually scraped 9
  # The other PC has a route to the containers, and no firewall of this machine is in its way.
  sudo iptables -P FORWARD ACCEPT
  for address in guest $(docker inspect -f '{{range .NetworkSettings.Networks}}{{.IPAddress}} {{end}}' muster-server-{muster,prometheus}-1); do
    for port in 9090 9464; do
      refused pc curl -s --connect-timeout 3 "http://$address:$port/metrics" || fail "$address:$port is open"
    done
  done
}

go_limit_below() { prometheus_says http://muster.dashboards:9464/metrics '^go_gc_gomemlimit_bytes' | awk -v most="$1" '{ print; exit $2 >= most }'; }

limit_memory() {
  cd clone/deploy/docker
  docker update --memory 256m --memory-swap 256m muster-server-muster-1
  eventually go_limit_below $((256 << 20))
  healthy
  echo 'a passphrase of a test' | says 'the memory limit here is 256 MiB' refused inside backup /data/killed --passphrase
  counted 9
  docker update --memory 512m --memory-swap 512m muster-server-muster-1
  echo 'a passphrase of a test' | inside backup /data/x.tar.zst --passphrase
  remove_all
}

ready() { eventually docker exec muster /muster token list; }

# The image is built without BuildKit.
without_compose() {
  (cd clone && printed reference/containers.md 'Without Compose' | head -n 1 | DOCKER_BUILDKIT=0 follow)
  printed reference/containers.md 'Without Compose' | tail -n 1 | follow
  ready
  sign_license plain.lic
  docker exec -i muster muster import - --trust "$(fingerprint)" <plain.lic
  docker exec muster muster key 200001-100001 >~/key
  use 3
  counted 3
  says 'both sides agree' docker run --rm muster demo --devices 1 --duration 1s
  remove_all
}

cluster_is_whole() { inside cluster status | grep 'one more node may fail'; }

cluster() {
  local service=muster-1 lines
  lines=$(printed install/containers.md Compose | sed "s/FINGERPRINT/$(fingerprint)/; /reset-admin/d")
  cd archive
  follow <<<"$lines"
  eventually cluster_is_whole
  sign_license licenses/acme.lic
  eventually inside key 200001-100001
  inside key 200001-100001 >~/key
  use 7
  inside backup - >~/cluster.tar.zst
  use 5
  printed reference/containers.md 'Restore a cluster' | sed "s|FILE|$HOME/cluster.tar.zst|" | follow
  tail -n 3 <<<"$lines" | follow
  eventually cluster_is_whole
  use 100
  counted 107
  remove_all
}

vendor() { docker compose exec -T vendor muster-vendor "$@"; }

# Without Caddy and the receiver, whose images can't be pulled.
shop() {
  local host_backup vendor_backup
  cd archive/deploy/shop
  sed "s/^PASSPHRASE=.*/PASSPHRASE='a passphrase of a test'/" env.example >.env
  printed reference/containers.md 'Sell online with Compose' | head -n 2 | sed 's/ caddy$//' | sudo -E bash -ex
  docker compose exec -T host muster token create --name vendor --scope write | vendor host add host1 --address http://127.0.0.1:48080
  vendor customer set 1001 --name Earlier
  host_backup=$(docker compose exec -T host muster backups now | grep -o 'muster-.*zst')
  vendor_backup=$(vendor backups now | grep -oE '[^ ]+\.db')
  vendor customer set 1002 --name Later
  sudo cp /srv/muster-vendor/muster-vendor-data/secrets.key .
  printed reference/containers.md 'Sell online with Compose' 2 |
    sed "s/HOST-BACKUP.tar.zst/$host_backup/; s/VENDOR-BACKUP.db/$vendor_backup/; s/up --wait .*/up --wait vendor host/" >restore.sh
  sudo -E bash -ex restore.sh
  says Earlier vendor customer list
  refused grep Later "$output"
  vendor host check host1
}

"$1"
