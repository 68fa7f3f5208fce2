#!/bin/bash
# Runs a suite with the nodes' restic, sshd and rest-server, in a temporary overlay of their tree that has only loopback.
# Usage, as root: sandbox.sh TREE NODE HYPERKUBE SUITE [SCRATCH], where the directory SCRATCH becomes /scratch
set -eu
if [ $$ != 1 ]; then exec unshare --mount --propagation private --net --pid --fork --kill-child "$0" "$@"; fi
tree=$1 node=$2 hyperkube=$3 suite=$4
repository=$(realpath "${0%/*}/../../../..")
root=/run/root
mount -t tmpfs tmpfs /run
mkdir /run/{upper,work,root}
mount -t overlay overlay -o "lowerdir=$tree,upperdir=/run/upper,workdir=/run/work" $root
mount -t proc proc $root/proc
mount --rbind /sys $root/sys
mount -t tmpfs tmpfs $root/dev
cp -a /dev/{null,zero,random,urandom} $root/dev/
mknod $root/dev/loop-control c 10 237
mkdir -p "$root$repository" $root/run/sshd
mount --rbind "$repository" "$root$repository"
[ $# -lt 5 ] || mount --mkdir --bind "$5" $root/scratch
touch $root/{node,hyperkube}
mount --bind "$node" $root/node
mount --bind "$hyperkube" $root/hyperkube
echo 127.0.0.1 localhost >$root/etc/hosts
ip link set lo up
chroot $root env --ignore-environment --chdir=/tmp PATH=/usr/sbin:/usr/bin /node "$repository/tools/test/mocha.ts" --bail --exit "$suite"
