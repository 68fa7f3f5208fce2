#!/bin/sh
# clock-ahead.sh TREE ARGS...: runs `chronyd ARGS` of the Debian in TREE with a clock that is 14 hours ahead, beside a
# chronyd that serves 127.0.0.1. Both run in a private network namespace, without CAP_SYS_TIME.
set -eu
if [ "${INSIDE:-}" != yes ]; then
  exec env INSIDE=yes unshare --mount --net --pid --fork --kill-child "$0" "$@"
fi
tree=$1
shift
ip link set lo up
mount -t tmpfs tmpfs "$tree/run"
mount --rbind /dev "$tree/dev"
inside() { setpriv --bounding-set -sys_time chroot "$tree" "$@"; }
inside chronyd -x -u root "local stratum 5" "allow 127.0.0.1" "bindaddress 127.0.0.1"
inside env LD_PRELOAD=/usr/lib/x86_64-linux-gnu/faketime/libfaketimeMT.so.1 FAKETIME=+14h DONT_FAKE_MONOTONIC=1 chronyd "$@"
