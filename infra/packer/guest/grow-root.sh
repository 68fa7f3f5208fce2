#!/bin/bash
# grow-root.sh: makes the root partition and its file system grow into the free space of the disk at each boot, as in the
# images of `make image`. A node's cloud-init does not do that.
set -euo pipefail

# Debian and Ubuntu use different partition types. With the wrong one, systemd-repart would create a new partition.
type=$(lsblk --noheadings --nodeps --output PARTTYPE "$(findmnt --noheadings --output SOURCE /)")
[ -n "$type" ] || { echo "grow-root.sh: the root file system is not on a partition" >&2 && exit 1; }
mkdir -p /etc/repart.d
printf '[Partition]\nType=%s\n' "$type" >/etc/repart.d/50-root.conf
sed -E -i '/^#|x-systemd\.growfs/! s|^(\S+\s+/\s+\S+\s+\S+)|\1,x-systemd.growfs|' /etc/fstab
