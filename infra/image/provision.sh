#!/bin/bash
# provision.sh DEB_DIRECTORY: turns the Debian 13 or Ubuntu 24.04 system that it runs in into a node image. It installs the
# lists in packages/ and every .deb in DEB_DIRECTORY, enables a node's services, and removes the host's identity.
# The package cluster-os-image is what creates SSH host keys at boot and lets a node boot without a network.
# Run it as root in a chroot or a build VM, with this whole directory present. It can be run again, also with fewer packages.
#
# provision.sh --base [PACKAGE...]: the same for a lab node. It installs PACKAGE instead of the kernel, boot loaders and
# firmware, and leaves the Cluster-OS packages and the config file to the lab.
set -euo pipefail
shopt -s nullglob

here=$(dirname "$(readlink -f "$0")")
export DEBIAN_FRONTEND=noninteractive LC_ALL=C.UTF-8

fail() {
  echo "provision.sh: $1" >&2
  exit "${2:-1}"
}

is_booted() { [ -d /run/systemd/system ]; }
is_installed() { [ "$(dpkg-query --show --showformat='${db:Status-Status}' "$1" 2>/dev/null)" = installed ]; }
apt_get() { apt-get --yes --no-install-recommends -o DPkg::Lock::Timeout=300 -o DPkg::Options::=--force-confold "$@"; }

# install_lists NAME...: installs the missing packages of those lists.
install_lists() {
  local wanted installed missing
  wanted=$(cd "$here/packages" && sed -e '/^#/d' -e '/^$/d' "$@" | sort -u)
  installed=$(dpkg-query --show --showformat='${db:Status-Status} ${Package}\n' | sed -n 's/^installed //p' | sort -u)
  mapfile -t missing < <(comm -23 <(echo "$wanted") <(echo "$installed"))
  if [ ${#missing[@]} != 0 ]; then apt_get install "${missing[@]}"; fi
}

# A service that starts during the build would create the state that an image must not contain.
block_services() {
  if [ -e /usr/sbin/policy-rc.d ]; then return; fi
  printf '#!/bin/sh\nexit 101\n' >/usr/sbin/policy-rc.d
  chmod 755 /usr/sbin/policy-rc.d
  trap 'rm -f /usr/sbin/policy-rc.d' EXIT
}

stop_node() {
  if is_booted; then systemctl stop 'cluster-os-*.service' 'kubelet*.service' 'k3s*.service' 'containerd*.service'; fi
}

add_firmware_component() {
  local file
  for file in /etc/apt/sources.list /etc/apt/sources.list.d/debian.sources; do
    [ -f "$file" ] || continue
    sed -E -i '/non-free-firmware/! s/^(deb|Components:).* main\b/& non-free-firmware/' "$file"
  done
}

# GRUB would prefer the cloud kernel of a cloud image to the full one.
remove_cloud_kernel() {
  local kernels
  mapfile -t kernels < <(dpkg-query --show --showformat='${db:Status-Status} ${Package}\n' |
    sed -n 's/^installed \(linux-image-.*cloud-[a-z0-9]*\)$/\1/p')
  if [ ${#kernels[@]} != 0 ]; then apt_get purge "${kernels[@]}"; fi
}

# install_distribution LIST...: installs the lists of every node, and those named.
install_distribution() {
  apt-get update
  install_lists common "common-$arch" "$distribution" "$@"
  if [ -e "$here/ensure-slurm.sh" ]; then bash "$here/ensure-slurm.sh"; fi
  install_lists slurm
}

install_base() {
  install_distribution kubeadm
  if [ $# != 0 ]; then apt_get install "$@"; fi
}

install_node() {
  local lists=() kubeadm=("$directory"/cluster-os-kubernetes_*.deb)
  if [ ${#kubeadm[@]} != 0 ]; then lists+=(kubeadm); fi
  if [ "$distribution" = debian ]; then
    add_firmware_component
    lists+=(debian-hardware "debian-hardware-$arch")
  fi
  install_distribution "${lists[@]}"
  remove_cloud_kernel
  # Development builds share a version number, so an installed package may differ from its file.
  apt_get install --reinstall --allow-downgrades "${debs[@]}"
  is_installed cluster-os || fail "$directory has no cluster-os package. Build it with: make node"
  install -D -m 600 "$here/cluster-os.yaml" /etc/cluster-os/cluster-os.yaml
}

configure_services() {
  local unit
  systemctl enable systemd-networkd.service systemd-resolved.service iwd.service ssh.service
  # Cluster-OS starts SLURM, munge, Ceph, monitoring and its load balancer, and owns the firewall. An administrator decides when to update.
  for unit in {haproxy,munge,nftables,rsync,sackd,slurmctld,slurmd,slurmdbd,slurmrestd,unattended-upgrades}.service \
    {ceph-crash,rbdmap}.service ceph{,-fuse,-mds,-mgr,-mon,-osd}.target \
    {blk-availability,lvm2-monitor,nvmefc-boot-connections,nvmf-autoconnect,smartmontools}.service xfs_scrub_all.timer \
    prometheus{,-alertmanager,-node-exporter}.service restic-rest-server.{service,socket} \
    apt-daily.timer apt-daily-upgrade.timer man-db.timer; do
    if [ "$(systemctl is-enabled "$unit" 2>/dev/null)" = enabled ]; then systemctl disable "$unit"; fi
  done
  install -d /var/log/journal
  # The stick boots a disk that has this file. A chroot is not a disk yet.
  if is_booted; then touch /boot/cluster-os-installed; fi
}

# Ceph depends on lvm2, whose udev rule activates every volume group, already in the initramfs. Activation can write to a
# disk, and keeps it busy so that it cannot be erased. The installer reads the disks itself and does not need udev's result.
keep_volumes_inactive_in_installer() {
  local rules="$here/61-cluster-os-installer.rules"
  local file="/etc/udev/rules.d/${rules##*/}"
  is_installed live-boot || return 0
  if cmp --silent "$rules" "$file"; then return; fi
  install -D -m 644 "$rules" "$file"
  update-initramfs -u -k all || { rm "$file" && fail "cannot update the initramfs"; }
}

# By default, the initramfs gets AMD's microcode only if the build host has an AMD CPU.
include_amd_microcode() {
  local file=/etc/default/amd64-microcode setting=AMD64UCODE_INITRAMFS=early
  is_installed amd64-microcode || return 0
  if grep -qx "$setting" "$file"; then return; fi
  echo "$setting" >>"$file"
  update-initramfs -u -k all || { sed -i '$d' "$file" && fail "cannot update the initramfs"; }
}

import_container_images() {
  local marks=/var/lib/containerd/cluster-os-images
  is_installed cluster-os-kubernetes || return 0
  if [ -d "$marks" ] && [ -z "$(find /usr/lib/cluster-os/{images,pod-images} -name '*.tar' -cnewer "$marks")" ]; then return; fi
  sh "$here/import-container-images.sh"
  touch "$marks"
}

# Does the work that systemd would do at the first boot after a change to /usr.
update_system_caches() {
  ldconfig
  systemd-sysusers
  journalctl --update-catalog
  /usr/lib/systemd/systemd-update-done
}

if [ "${1:-}" = --base ]; then
  install=(install_base "${@:2}")
else
  [ $# = 1 ] || fail "usage: provision.sh DEB_DIRECTORY | provision.sh --base [PACKAGE...]" 2
  [ -d "$1" ] || fail "$1 is not a directory. Name the directory with the Cluster-OS packages." 2
  directory=$(readlink -f "$1")
  debs=("$directory"/*.deb)
  [ ${#debs[@]} != 0 ] || fail "$directory has no .deb files. Build them with: make node" 2
  install=(install_node)
fi
[ "$(id -u)" = 0 ] || fail "installing packages needs root"
# shellcheck source=/dev/null
system=$(. /etc/os-release && echo "$ID ${VERSION_ID:-}")
case $system in
  "debian 13" | "ubuntu 24.04") distribution=${system% *} ;;
  *) fail "this system is $system. Use Debian 13 or Ubuntu 24.04." ;;
esac
arch=$(dpkg --print-architecture)
[ -e "$here/packages/common-$arch" ] || fail "this system's architecture is $arch. Use amd64 or arm64."

block_services
stop_node
"${install[@]}"
configure_services
keep_volumes_inactive_in_installer
include_amd_microcode
import_container_images
update_system_caches
bash "$here/generalize.sh" "$distribution"
