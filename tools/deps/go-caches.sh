# Go's caches take several gigabytes, and only a change to a Go program needs them again. A build therefore has its own, which
# stay until it has succeeded. Caches that the user names in GOCACHE or GOMODCACHE are used instead, and never removed. Source it.
# shellcheck shell=bash
go_caches="${CLUSTER_OS_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/cluster-os}/go-caches"

use_go_caches() {
  mkdir -p "$(dirname "$go_caches")"
  # Go accepts only absolute paths.
  go_caches=$(realpath -m "$go_caches")
  # A user who cannot write to the cache can still get packages from it.
  touch "$go_caches.lock" 2>/dev/null || return 0
  exec 8<"$go_caches.lock"
  # Without another build, these files are from an interrupted one.
  if flock --exclusive --nonblock 8; then rm -rf "$go_caches/temporary"; fi
  flock --shared 8
  # Compiling Kubernetes writes 3.5 GiB there, and Debian 13 keeps /tmp in memory.
  export GOTMPDIR=$go_caches/temporary
  mkdir -p "$GOTMPDIR"
  export GOCACHE=${GOCACHE:-$go_caches/build} GOMODCACHE=${GOMODCACHE:-$go_caches/modules}
}

# Leaves them to another build that is still using them.
remove_go_caches() {
  flock --exclusive --nonblock 8 2>/dev/null || return 0
  # Go would trust what an interrupted removal leaves of a module.
  if [ -d "$go_caches" ]; then mv "$go_caches" "$(mktemp -d "$go_caches.old.XXXXXX")"; fi
  flock --unlock 8
  local old
  for old in "$go_caches".old.*/; do
    if [ -d "$old" ]; then find "$old" -type d -exec chmod u+w {} + && rm -rf "$old"; fi
  done
}

# compile COMMAND...: Go's compiler needs a fifth less time if it collects garbage only at a limit. That takes memory for one
# compiler per core, and for the other steps.
compile() {
  local gib
  # A container's limit can be lower than the host's free memory.
  gib=$({
    awk '$1 == "MemAvailable:" { print int($2 / 2 ^ 20) }' /proc/meminfo
    grep -hsx '[0-9]*' /sys/fs/cgroup/{memory.max,memory/memory.limit_in_bytes} | awk '{ print int($1 / 2 ^ 30) }' || true
  } | sort -g | sed -n 1p)
  if ((gib >= 2 * ($(nproc) + 2))); then GOGC=off GOMEMLIMIT=2GiB "$@"; else "$@"; fi
}
