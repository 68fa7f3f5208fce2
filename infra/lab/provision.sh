#!/bin/bash
# provision.sh nspawn|qemu: turns the base tree into the root file system of a lab node, without the Cluster-OS packages.
# tools/root-tree/derive.sh runs it in a chroot.
set -euo pipefail
infra=$(dirname "$(readlink -f "$0")")/..

lines() { sed -e '/^#/d' -e '/^$/d' "$@"; }

case "$*" in
  nspawn) recipe=$infra/lab lists=("$infra/lab/test-tools") ;;
  qemu) recipe=$infra/qemu lists=("$infra/lab/test-tools" "$infra/qemu/packages") ;;
  *) echo "usage: provision.sh nspawn|qemu" >&2 && exit 2 ;;
esac

mapfile -t packages < <(lines "${lists[@]}")
"$infra/image/provision.sh" --base "${packages[@]}"

cp --recursive "$recipe"/root/* /
for unit in $(lines "$recipe/masked-units"); do ln -sf /dev/null "/etc/systemd/system/$unit"; done
# cluster-os-image needs a boot loader and a screen, so a node gets only its settings.
cp --recursive "$infra/deb/cluster-os-image/root/usr/lib" /usr
if [ "$1" = qemu ]; then
  # Other nodes get this unit from cluster-os-image, which needs a boot loader.
  install -m 0644 "$infra/systemd/cluster-os-emulated.service" /usr/lib/systemd/system
  systemctl enable cluster-os-emulated.service lab-uml.service
  exit 0
fi

cp --recursive "$infra/deb/cluster-os-image/root/etc" /
# The lab writes the config file itself.
touch /etc/cloud/cloud-init.disabled
# Kernel settings outside the network namespace belong to the host.
for settings in 10-coredump-debian.conf 30-ceph-osd.conf 50-pid-max.conf; do ln -sf /dev/null "/etc/sysctl.d/$settings"; done
# A container engine mounts its own file here. In a lab, systemd-resolved restores the link.
rm /etc/resolv.conf
touch /etc/resolv.conf
systemctl enable lab-cgroups.service lab-loop-devices.service
# Mount points of the directories that cannot be on an overlay file system.
mkdir -p /var/lib/{cni,containerd,kubelet} /mnt
install -d -m 0700 /var/lib/{cluster-os,etcd}
install -d -m 0711 /var/lib/cluster-os-storage
install -d -m 0755 /var/lib/cluster-os-environments
