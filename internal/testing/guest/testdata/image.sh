#!/usr/bin/env bash
# image.sh DIR KIND: writes a small Debian with systemd into the new directory DIR, as root.img and vmlinuz.
# The kind "packages" is Debian 12, and the kind "docker" is Debian 13 with its Docker and Compose.
# It needs root, on Debian for amd64. MIRROR chooses another Debian mirror.
set -euo pipefail
image=$(realpath -m "$1") kind=$2
mkdir -p "$(dirname "$image")"
work=$(mktemp -d "$image.XXXXXX")
trap 'rm -rf --one-file-system "$work"' EXIT
cd "$work"
units=root/etc/systemd/system

# install_debian SUITE PACKAGES: the mounts of debootstrap end with their namespace, also after an interruption.
install_debian() {
  unshare --mount debootstrap --variant=minbase \
    --include="systemd,systemd-sysv,udev,dbus,sudo,adduser,curl,$2" "$1" root ${MIRROR:+"$MIRROR"}
  rm -f root/var/cache/apt/archives/*.deb root/var/lib/apt/lists/*_* root/etc/{apt/sources.list,resolv.conf}
  echo guest >root/etc/hostname
  echo '127.0.0.1 localhost guest licenses.test licenses.example.com' >root/etc/hosts
  echo '/dev/nvme0n1 / ext4 defaults 0 0' >root/etc/fstab
  chroot root useradd --create-home --shell /bin/bash alice
  echo 'alice ALL=(ALL) NOPASSWD: ALL' >root/etc/sudoers.d/alice
}

# The cloud kernel has NVMe and ext4 built in, so it needs no initrd.
fetch_kernel() {
  apt-get download "$(apt-cache depends linux-image-cloud-amd64 | awk '/Depends: linux-image/ { print $2 }')"
  dpkg-deb --fsys-tarfile linux-image-*.deb | tar -xO --wildcards './boot/vmlinuz-*' >result/vmlinuz
}

# Docker needs modules of the kernel.
prepare_docker() {
  dpkg-deb --extract linux-image-*.deb kernel
  cp -a "$(find kernel -type d -path '*/lib/modules')" root/usr/lib/
  chroot root depmod "$(ls root/usr/lib/modules)"
  chroot root adduser alice docker
}

# The second serial port takes one command in a line, and runs it as alice. The line "@@exit CODE" follows the output.
add_serial_shell() {
  install /dev/stdin root/usr/local/sbin/serial-shell <<'END'
#!/bin/bash
exec <>/dev/ttyS1 >&0 2>&0
stty raw -echo
cd /home/alice
printf '\n@@exit 0\n'
while read -r command; do
  setsid --wait setpriv --reuid alice --regid alice --init-groups --reset-env bash -c "$command" </dev/null 2>&1 | cat
  printf '\n@@exit %d\n' "${PIPESTATUS[0]}"
done
END
  printf '[Service]\nExecStart=/usr/local/sbin/serial-shell\n' >$units/serial-shell.service
  ln -s ../serial-shell.service $units/multi-user.target.wants/
}

# Emulation is slow, so the guest does no housekeeping and gets longer time limits.
adapt_to_emulation() {
  local unit
  for unit in serial-getty@ttyS0.service getty.target timers.target e2scrub_reap.service; do
    ln -sf /dev/null $units/$unit
  done
  printf '%s\n' DefaultTimeoutStartSec=900 DefaultDeviceTimeoutSec=900 >>root/etc/systemd/system.conf
}

mkdir result
fetch_kernel
case $kind in
  packages) install_debian bookworm caddy,python3-venv ;;
  docker)
    install_debian trixie docker.io,docker-cli,docker-buildx,docker-compose,busybox-static,iproute2,kmod,ca-certificates
    prepare_docker
    ;;
esac
add_serial_shell
adapt_to_emulation
mke2fs -q -t ext4 -d root result/root.img 8G
mv -T result "$image"
