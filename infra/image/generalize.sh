#!/bin/bash
# generalize.sh debian|ubuntu: the last step of provision.sh. Removes everything that identifies this system or the build
# host, so that each node that boots the image creates its own.
set -euo pipefail
shopt -s nullglob
here=$(dirname "$(readlink -f "$0")")
distribution=${1:?usage: generalize.sh debian|ubuntu}
sources="$here/apt/$distribution.sources"
[ -f "$sources" ] || { echo "generalize.sh: unknown distribution $distribution" >&2 && exit 2; }

# These would write their state again at shutdown.
if [ -d /run/systemd/system ]; then
  systemctl stop systemd-random-seed.service 'chrony*.service'
  journalctl --relinquish-var
fi

# Identity and secrets. The machine ID is empty, not absent: without the file, systemd would enable every installed unit.
: >/etc/machine-id
rm -f /var/lib/dbus/machine-id /var/lib/systemd/{random-seed,credential.secret} /boot/efi/loader/random-seed
rm -f /etc/ssh/ssh_host_* /root/.ssh/authorized_keys /root/.bash_history /etc/munge/munge.key /var/lib/dkms/mok.{key,pub}
rm -rf /var/lib/cluster-os/* /var/lib/cluster-os-storage/* /var/lib/cloud/* /var/lib/chrony/* /var/lib/iwd/*
rm -f /etc/nvme/host{id,nqn} /var/lib/containerd/io.containerd.grpc.v1.introspection/uuid
usermod --password '*' root

# Name and network.
echo localhost >/etc/hostname
printf '127.0.0.1 localhost\n::1 localhost ip6-localhost ip6-loopback\n' >/etc/hosts
ln -sfn ../run/systemd/resolve/stub-resolv.conf /etc/resolv.conf
rm -f /etc/netplan/*.yaml /etc/systemd/network/10-cloud-init-* /etc/ssh/sshd_config.d/50-cloud-init.conf

# The build's mirror, proxy and package manager options.
rm -f /etc/apt/sources.list /etc/apt/sources.list.d/[0-9][0-9][0-9][0-9]*.{list,sources} /etc/apt/mirrors/*
rm -f /etc/apt/apt.conf.d/*mmdebstrap /etc/dpkg/dpkg.cfg.d/*mmdebstrap
for file in /etc/apt/apt.conf /etc/apt/apt.conf.d/*; do
  if grep -qsiE '^[^/#]*Acquire::[a-z]+::Proxy' "$file"; then rm "$file"; fi
done
install -D -m 644 "$sources" "/etc/apt/sources.list.d/$distribution.sources"

# Caches and logs.
rm -rf /var/lib/apt/lists/* /var/cache/apt/*.bin /var/cache/apt/archives/*.deb /var/cache/debconf/*-old /var/log/journal/*
find /var/log -type f -delete
