#!/bin/bash
# up.sh IMAGE [NODES]: starts 1 to 3 nodes of the image in the tarball IMAGE with Docker Compose, waits until they work, and prints
# how to log in. A second run keeps the key and the data. With --check for IMAGE, it only checks the host. It needs only this directory.
set -euo pipefail
image=${1:?usage: up.sh IMAGE|--check [NODES]} nodes=${2:-3}
[ "$image" = --check ] || image=$(readlink -f "$image")
cd "$(dirname "$(readlink -f "$0")")"
config=cluster-os.yaml
limit_minutes=45

fail() {
  printf '%s\n' "$@" >&2
  exit 1
}

check_host() {
  local install="Install Docker with Compose 2.15 or newer. On Debian 13: apt-get install docker.io docker-cli docker-compose" version
  [[ $nodes =~ ^[123]$ ]] || fail "NODES must be 1, 2 or 3, not \"$nodes\". For more nodes, use \"make cluster\"."
  [ "$(id -u)" = 0 ] || fail "The nodes need root. Use sudo or su."
  version=$(docker compose version --short 2>/dev/null) || fail "\"docker compose\" does not run." "$install"
  printf '%s\n' 2.15 "${version#v}" | sort --version-sort --check=quiet || fail "Compose $version is too old." "$install"
  version=$(docker info --format '{{.CgroupVersion}}') || fail "Docker does not respond. Start it: systemctl start docker"
  [ "$version" = 2 ] || fail "Docker uses cgroup v$version, and the nodes need v2." \
    "Boot with systemd.unified_cgroup_hierarchy=1, or use \"make cluster\"."
  if [ -f $config ] && [ "$(sed -n 's/^expect: *//p' $config)" -gt "$nodes" ] 2>/dev/null; then
    fail "$PWD/$config expects more than $nodes nodes." "Raise NODES, or delete that cluster: make compose-down"
  fi
}

# A container cannot load modules. Those that are built in or have a fallback may be missing.
prepare_kernel() {
  PATH=$PATH:/usr/sbin modprobe --all --quiet overlay br_netfilter nf_conntrack fuse loop squashfs tun wireguard ceph || true
  local setting=/proc/sys/fs/inotify/max_user_instances
  if [ "$(<$setting)" -lt 8192 ]; then echo 8192 >$setting; fi
}

load_image() {
  local id
  id=$(tar --extract --to-stdout --file="$image" manifest.json | grep -oE '[0-9a-f]{64}' | sed -n 1p) ||
    fail "$image is not an image. Build it: make node-image"
  if [ "$(docker image inspect --format '{{.Id}}' "$(docker compose config --images | sed -n 1p)" 2>/dev/null)" = "sha256:$id" ]; then return; fi
  announce "Loading the image"
  docker load --quiet --input "$image"
}

create_config() {
  # Docker creates a directory in place of a missing file.
  if [ -d $config ]; then rmdir $config; fi
  if [ -s $config ]; then return; fi
  # The default timeouts suit two cores per node.
  local scale=$(((2 * nodes - 1) / $(nproc) + 1))
  printf 'expect: %s\ntimeoutScale: %s\njoinKey: %s\n' "$nodes" $scale "$(head --bytes=32 /dev/urandom | base64)" |
    install --mode=0600 /dev/stdin $config
}

announce() { printf '%d:%02d %s ...\n' $((SECONDS / 60)) $((SECONDS % 60)) "$1"; }
on() { docker compose exec -T "$@" </dev/null; }

# wait_for WHAT COMMAND...
wait_for() {
  announce "Waiting for $1"
  until "${@:2}" >/dev/null 2>&1; do
    if ((SECONDS > limit_minutes * 60)) || [ -n "$(docker compose ps --quiet --status=exited --status=restarting "${services[@]}")" ]; then
      docker compose ps --all >&2
      on m1 cluster-os status >&2 || true
      fail "The cluster did not get as far as $1. To see why, run in $PWD:" "  docker compose exec m1 cluster-os doctor"
    fi
    sleep 10
  done
}

on_all() { for service in "${services[@]}"; do on "$service" "$@" || return; done; }
has_slurm_nodes() { [ "$(on m1 sinfo --noheader --Node --responding --states=idle,mixed,allocated --format=%N | sort -u | wc -l)" -ge "$nodes" ]; }
has_hub() { on_all curl --silent --fail --insecure --noproxy '*' --max-time 20 https://localhost/hub/health; }

print_login() {
  local status
  status=$(on m1 cluster-os status)
  printf '\nJupyterHub: https://localhost:8443\n'
  grep '^  CA SHA-256' <<<"$status" || true
  # Output that is not a terminal is often a log.
  if [ -t 1 ]; then
    grep '^  Setup code' <<<"$status" || true
  else
    echo '  Until there is an administrator, "cluster-os status" shows a setup code.'
  fi
  printf '\nTo get a shell on a node: docker compose --project-name cluster-os exec m1 bash\n'
}

check_host
if [ "$image" = --check ]; then exit; fi
mapfile -t services < <(seq --format=m%g "$nodes")
prepare_kernel
create_config
load_image
announce "Starting the nodes"
docker compose --ansi=never up --detach --pull=never "${services[@]}"
wait_for "SLURM" has_slurm_nodes
wait_for "the shared /home" on_all findmnt --types=ceph,fuse.ceph-fuse /home
wait_for "JupyterHub" has_hub
print_login
