#!/bin/bash
# Runs SUITE (failover, recovery, files, space or upgrade) with Debian's Ceph, in namespaces without an uplink. It needs root, 16 GB of disk and some minutes.
# Usage: run.sh TREE EMPTY_DIRECTORY. TREE is the output of `tools/root-tree/build.sh --path`. ONLY selects tests by title.
set -eu
repository=$(realpath "$(dirname "$0")/../../../..")
# shellcheck source=/dev/null
. "$repository/libs/slurm/test/sandbox.sh"
: "${root:?}" "${seen:?}"
for host in 11 12 13 14; do ip address add "10.99.0.$host/24" dev eth0; done
mkdir "$root/repository" "$root/nodes"
touch "$root/node" "$root/dev/fuse"
mount --bind -o ro "$repository" "$root/repository"
mount --bind "$(node --print process.execPath)" "$root/node"
mkdir -p "$root/usr/lib/cluster-os"
ln -s /repository/infra/systemd/libexec "$root/usr/lib/cluster-os/libexec"
gcc -shared -fPIC -o "$root/usr/lib/cluster-os/fuse-acl.so" "$repository/infra/deb/cluster-os-storage/fuse-acl.c"
mount --bind /dev/fuse "$root/dev/fuse"
mount --bind "$seen" "$root/nodes"
inside env --chdir=/repository /node --conditions=@cluster-os/source node_modules/mocha/bin/mocha.js --no-config --exit --bail --fail-zero \
  --grep "${ONLY:-.}" "apps/storage-agent/test/real-ceph/${SUITE:-recovery}.suite.ts"
