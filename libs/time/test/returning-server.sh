#!/bin/sh
# returning-server.sh TREE RUNNING RETURNING: runs two chronyd of the Debian in TREE with these configurations. The
# returning one, at the lower address, is an hour behind. Prints its tracking line after four samples of the other.
# Both run in a private network namespace, without CAP_SYS_TIME.
set -eu
if [ "${INSIDE:-}" != yes ]; then
  exec env INSIDE=yes unshare --mount --net --pid --fork --kill-child "$0" "$@"
fi
tree=$1
ip link set lo up
for directory in run var/lib/chrony; do mount -t tmpfs tmpfs "$tree/$directory"; done
mount --rbind /dev "$tree/dev"
mkdir -m 700 "$tree/run/chrony"
inside() { setpriv --bounding-set -sys_time chroot "$tree" "$@"; }
start() {
  index=$1
  ip address add "10.86.0.$index/32" dev lo
  printf '%s\n' "$2" "bindacqaddress 10.86.0.$index" "pidfile /run/chrony/$index.pid" "cmdport 0" \
    "bindcmdaddress /run/chrony/$index.sock" >"$tree/run/$index.conf"
  shift 2
  inside "$@" chronyd -x -u root -f "/run/$index.conf"
}
query() { inside chronyc -n -c -h /run/chrony/1.sock "$1"; }
start 2 "$2"
start 1 "$3" env LD_PRELOAD=/usr/lib/x86_64-linux-gnu/faketime/libfaketimeMT.so.1 FAKETIME=-1h DONT_FAKE_MONOTONIC=1
until [ "$(query sourcestats | cut -d , -f 2)" -ge 4 ]; do sleep 0.2; done
query tracking
