#!/bin/bash
# boot.sh NAME PROGRAMS: the first process of new namespaces. It makes /mnt/root a copy of this system, in which muster
# is not installed, and ends with its standard input. Nothing is written outside the namespaces.
set -eu
here=$(realpath "$(dirname "$0")")
exec 3<"$here" 4<"$2" 5<"$here/../../../../deploy" # /mnt may hide them
mount -t tmpfs tmpfs /mnt
cd /mnt
mkdir upper work root
mount -t overlay overlay -o lowerdir=/,upperdir=upper,workdir=work root
cd root
mount -t proc proc proc
mount --rbind /dev dev
for folder in var/lib srv sys run home usr/local/bin etc/systemd/system; do
  mkdir -p $folder
  mount -t tmpfs -o mode=755 tmpfs $folder
done
rm -rf etc/muster backups
mkdir -p run/systemd/system sys/class/dmi/id backups home/op/{programs,deploy}
mount --no-canonicalize --bind /proc/self/fd/4 home/op/programs
cp /proc/self/fd/5/muster{.service,.yaml,-vendor.service} home/op/deploy/
cp /proc/self/fd/3/systemctl usr/local/bin/

hostname "$1"
ip link set lo up
echo "id of $1" >etc/machine-id
(umask 077 && echo "board of $1" >sys/class/dmi/id/board_serial)
printf '%s\n' '127.0.0.1 localhost licenses.example.com' '192.0.2.1 license-a' '192.0.2.2 license-b' '192.0.2.3 license-c' >etc/hosts

sed -i '/^\(op\|muster\|muster-vendor\):/d' etc/{passwd,group,shadow,gshadow}
chroot . useradd op
chroot . chown op: /home/op
printf '%s\n' 'Defaults !fqdn, !use_pty' 'op ALL=(ALL) NOPASSWD: ALL' >etc/sudoers
echo ready
read -r _
