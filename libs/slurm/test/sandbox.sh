# Sourced by a script with the arguments TREE and DIR. Re-executes that script in new namespaces, with a temporary overlay of the
# Debian tree TREE at $root, so the tree is not modified. Results go to $seen. Needs root. All processes exit with this one.
tree=$1 dir=$2
if [ "${3:-}" != inside ]; then
  exec unshare --mount --propagation private --net --uts --ipc --pid --fork --kill-child "$0" "$tree" "$dir" inside
fi
seen=$dir/seen root=$dir/root
mkdir -p "$seen" "$root" "$dir/rw"
mount -t tmpfs tmpfs "$dir/rw" && mkdir "$dir/rw/upper" "$dir/rw/work"
mount -t overlay overlay -o "lowerdir=$tree,upperdir=$dir/rw/upper,workdir=$dir/rw/work" "$root"
mount -t proc proc "$root/proc"
mount -t tmpfs tmpfs "$root/run" && mount -t tmpfs tmpfs "$root/dev" && mkdir "$root/dev/shm"
for device in null zero random urandom; do touch "$root/dev/$device" && mount --bind "/dev/$device" "$root/dev/$device"; done
# Name resolution works only if there is a non-loopback address.
ip link set lo up
ip link add eth0 type veth peer name eth1
ip address add 10.99.0.1/24 dev eth0
ip link set eth0 up && ip link set eth1 up
hostname slurmctl
printf '127.0.0.1 localhost\n10.99.0.1 slurmctl\n0.0.0.0 anyaddr\n' >"$root/etc/hosts"
inside() { chroot "$root" "$@"; }
eventually() { for _ in $(seq 100); do if "$@" >"$seen/last" 2>&1; then return; fi; sleep 0.2; done; echo "gave up: $*" >&2 && tail -n 30 "$seen/last" "$seen"/*.log >&2 && exit 1; }
responds() { inside scontrol ping | grep -q "is UP"; }
idle() { inside sinfo --noheader --Format=StateLong | grep -q idle; }
take() { cp "$dir/$1"/*.conf "$root/etc/slurm/"; }
run_slurmctld() { inside setpriv --reuid=slurm --regid=slurm --clear-groups slurmctld -D >>"$seen/slurmctld.log" 2>&1; }
# Starts munged and slurmctld, with the configuration in $dir/first.
start_slurmctld() {
  mkdir -p "$root/etc/slurm" "$root/etc/munge" "$root/run/"{munge,slurmctld,slurm} "$root/var/lib/munge" "$root/var/log/munge" "$root/var/log/slurm" "$root/var/lib/slurm/"{slurmctld,slurmd}
  head -c 128 /dev/urandom >"$root/etc/munge/munge.key"
  head -c 32 /dev/urandom >"$root/var/lib/slurm/jwt_hs256.key"
  chmod 0400 "$root/etc/munge/munge.key" && chmod 0600 "$root/var/lib/slurm/jwt_hs256.key"
  inside chown -R munge:munge /etc/munge /run/munge /var/lib/munge /var/log/munge
  inside chown -R slurm:slurm /var/log/slurm /var/lib/slurm /run/slurmctld
  inside setpriv --reuid=munge --regid=munge --clear-groups munged
  take first
  run_slurmctld &
  eventually responds
}
# Starts sackd as systemd would, with the package's configuration and the keys in /etc/slurm. Nothing listens for its
# notifications.
start_sackd() {
  cp "$(dirname "${BASH_SOURCE[0]}")/../../../infra/deb/cluster-os-slurm/sackd.conf" "$root/etc/"
  inside chown slurm:slurm /run/slurm
  inside setpriv --reuid=slurm --regid=slurm --clear-groups \
    env SLURM_CONF=/etc/sackd.conf SLURM_SACK_JWKS=/etc/slurm/slurm.jwks NOTIFY_SOCKET=/run/nobody /usr/sbin/sackd --systemd >"$seen/sackd.log" 2>&1 &
  eventually test -S "$root/run/slurm/sack.socket"
}
