#!/bin/bash
# host-facts.sh: prints what decides, apart from the source, whether a test runs or is skipped and which programs it runs against.
# Nx hashes the output (nx.json, "host"), so a result is never replayed on a host where one of these differs.
cd "$(dirname "$(readlink -f "$0")")/../.." || exit

# The names of built programs and trees contain the hash of their sources.
built() { if [ -e "$1" ]; then echo "${1#*/cluster-os/} exists"; else echo "missing"; fi; }
works() { if "$@" >/dev/null 2>&1; then echo "$* works"; else echo "$* fails"; fi; }
configured() { if [ -n "$1" ]; then stat -L --format='%n %s %Y' "$1" 2>&1; else echo "not given"; fi; }

id -u
uname -r
node --version
built "$(tools/kube/build.sh --path)"
built "$(tools/root-tree/build.sh --path)"
configured "${HYPERKUBE:-}"
configured "${SLURM_TREE:-}"
configured "${K3S_BINARY:-}"
works test -c /dev/net/tun
works test -d /sys/module/wireguard
works unshare --net --mount --pid --fork true
dpkg-query --show gcc g++ iproute2 nftables conntrack haproxy openssl wireguard-tools iputils-ping \
  systemd-container dnsmasq-base curl openssh-client buildah rsync attr 2>&1
exit 0
