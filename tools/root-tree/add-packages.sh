#!/bin/bash
# add-packages.sh BASE PACKAGES OUT: copies the Debian tree BASE (from packages.sh) to the new folder OUT and installs
# PACKAGES (separated by commas) in the copy. No service is started. Needs root and the network.
set -euo pipefail
base=$1 packages=$2 out=$3

cp -a --reflink=auto "$base" "$out"
# Copying keeps the time of BASE, and forget-old.sh goes by that time.
touch "$out"
printf '#!/bin/sh\nexit 101\n' >"$out/usr/sbin/policy-rc.d"
chmod 0755 "$out/usr/sbin/policy-rc.d"
rm -f "$out/etc/resolv.conf"
cp -L /etc/resolv.conf /etc/hosts "$out/etc/"

IFS=, read -r -a names <<<"$packages"
# Namespaces of its own: a killed build leaves neither a mount nor a process behind.
# shellcheck disable=SC2016
nice unshare --mount --pid --fork --kill-child --propagation slave bash -euo pipefail -c '
  out=$1
  shift
  mount -t proc proc "$out/proc"
  export DEBIAN_FRONTEND=noninteractive LC_ALL=C.UTF-8
  chroot "$out" apt-get update --error-on=any
  chroot "$out" apt-get install --yes "$@"
  chroot "$out" apt-get clean
' add-packages "$out" "${names[@]}"
rm -f "$out/usr/sbin/policy-rc.d"
