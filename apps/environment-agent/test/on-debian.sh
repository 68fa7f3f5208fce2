#!/bin/bash
# on-debian.sh TREE DIR: runs the mocha suite $SUITE with $NODE on a temporary Debian that has the package's files.
# See sandbox.sh. If DIR/first holds a SLURM configuration, SLURM and sshd run too.
set -euo pipefail
umask 022
repository=$(realpath "$(dirname "$0")/../../..")
. "$repository/libs/slurm/test/sandbox.sh"
mount -t sysfs -o ro sysfs "$root/sys"
ln -s /proc/self/fd "$root/dev/fd"
chmod 1777 "$root/dev/shm"
cp -a /dev/loop-control "$root/dev/"
# The kernel picks the first free loop device of the whole host.
python3 -c 'import os, sys; [os.mknod(f"{sys.argv[1]}/dev/loop{n}", 0o60600, os.makedev(7, n)) for n in range(256)]' "$root"
mkdir -p "$root$repository" && mount --bind "$repository" "$root$repository"
touch "$root/node" && mount --bind "$NODE" "$root/node"
# As under systemd.
mount --make-rshared "$root"

cp -r "$repository/infra/deb/cluster-os-environments/root/." "$root/"
install -D "$repository/infra/systemd/libexec/environment-check" "$root/usr/lib/cluster-os/libexec/environment-check"
inside systemd-sysusers cluster-os-environments.conf
inside systemd-tmpfiles --create cluster-os-environments.conf
inside useradd --uid 10000 --create-home --shell /bin/bash ada

if [ -d "$dir/first" ]; then
  cp -r "$dir/package/." "$root/"
  mkdir -p "$root/var/lib/slurm-tmp" "$root/run/sshd"
  start_slurmctld
  inside slurmd -D -Z -N n-a --conf-server slurmctl --conf "CPUs=2 RealMemory=1000" >"$seen/slurmd.log" 2>&1 &
  inside env DEBIAN_FRONTEND=noninteractive pam-auth-update --package
  inside ssh-keygen -q -t ed25519 -N "" -f /etc/ssh/ssh_host_ed25519_key
  inside /usr/sbin/sshd
  eventually idle
fi
inside /node --conditions=@cluster-os/source "$repository/node_modules/mocha/bin/mocha.js" --no-config --exit --timeout 120000 "$SUITE"
