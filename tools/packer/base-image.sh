#!/bin/bash
# base-image.sh OUT: writes a Debian 13 cloud image in qcow2 format, for hosts that cannot download Debian's. It has nothing
# of Cluster-OS. The package lists of infra/image are installed already, because that is slow under emulation. Needs root.
set -euo pipefail
out=$(readlink -m "${1:?usage: base-image.sh OUT}")
. "$(dirname "$(readlink -f "$0")")/lib.sh"
. tools/disk-image/lib.sh
require_root "to create files with their owners and modes"

create_work_directory "$cache/packer"
TOOLS=$(tools/vm-image/build.sh tools)
export DRAFT=$work TOOLS

# The Debian layer of `make image` is such a tree. The lock keeps an image build from removing it.
mkdir -p "$cache/disk-image"
exec 9>"$cache/disk-image/.lock"
flock --shared 9
debian=$(find "$cache/disk-image" -maxdepth 1 -name 'debian-*' -printf '%T@ %p\n' | sort -n | tail -n 1 | cut -d ' ' -f 2-)
if [ -z "$debian" ]; then
  debian="$work/debian"
  tools/disk-image/debian-layer.sh debian-hardware{,-amd64} kubeadm "$debian"
fi

# A layer on top makes it boot like a cloud image: cloud-init configures systemd-networkd and creates the host keys.
top="$work/top"
install -d -m 755 "$top" "$top"/etc{,/default/grub.d,/systemd/system/{multi-user,sysinit}.target.wants}
: >"$top/etc/machine-id"
echo localhost >"$top/etc/hostname"
ln -s ../run/systemd/resolve/stub-resolv.conf "$top/etc/resolv.conf"
ln -s /usr/lib/systemd/system/systemd-networkd.service "$top/etc/systemd/system/multi-user.target.wants/"
ln -s /usr/lib/systemd/system/systemd-resolved.service "$top/etc/systemd/system/sysinit.target.wants/"
echo 'GRUB_CMDLINE_LINUX="console=tty0 console=ttyS0,115200"' >"$top/etc/default/grub.d/20-console.cfg"
# Debian enables what it installs. These would only slow the build's boot down. The character device hides the link below.
for unit in containerd haproxy munge sackd slurmctld slurmd slurmdbd slurmrestd; do
  mknod "$top/etc/systemd/system/multi-user.target.wants/$unit.service" c 0 0
done
# provision.sh has to add this rule itself, as it does on Debian's image.
install -d -m 755 "$top/etc/udev/rules.d"
mknod "$top/etc/udev/rules.d/61-cluster-os-installer.rules" c 0 0

LAYERS="$top:$debian" unshare --mount --propagation private tools/disk-image/disk.sh "$work/base.raw"
tool qemu-img convert -f raw -O qcow2 "$work/base.raw" "$work/base.qcow2"
mv "$work/base.qcow2" "$out"
