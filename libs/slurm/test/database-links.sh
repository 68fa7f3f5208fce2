#!/bin/bash
# database-links.sh TREE DIR: starts slurm-database with a link in place of each of its shared directories (see sandbox.sh).
# Prints its output and exit code, and then the link's target.
set -euo pipefail
root=$2/root
# shellcheck source=/dev/null
. "$(dirname "$0")/sandbox.sh"
install "$(dirname "$0")/../../../infra/systemd/libexec/slurm-database" "$root/usr/bin/"
install -D /dev/null "$root/var/lib/slurm/database/managed.env"
install --directory --mode=0755 "$root/private" "$root/srv/cluster-os"
mount -t tmpfs tmpfs "$root/srv/cluster-os"
for link in /srv/cluster-os/system{,/slurm-accounting}; do
  mkdir -p "$root${link%/*}"
  ln -s /private "$root$link"
  inside timeout 30 slurm-database 2>&1 || echo "exit $?"
  rm "$root$link"
done
inside find /private -printf '%p %u %m\n'
