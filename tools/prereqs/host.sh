# Checks of what no package can provide: the system, the kernel, memory and disk space. They change nothing, and need only a
# minimal Debian. Source it after lib.sh. Sizes are in MiB.
# shellcheck shell=bash

# The tests supply their own /dev, /etc, /lib, /proc and /sys.
host=${CLUSTER_OS_TEST_HOST:-}
cache="${CLUSTER_OS_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/cluster-os}"
labs=${CLUSTER_OS_LAB_DIR:-/var/lib/cluster-os-lab}

gib() { echo "$(($1 / 1024)).$(($1 % 1024 * 10 / 1024)) GiB"; }
exists() { [ -e "$1" ]; }
nearest_directory() { if [ -e "$1" ]; then echo "$1"; else nearest_directory "$(dirname "$1")"; fi; }
# file_system FIELD DIRECTORY: prints a field of df for a directory that need not exist yet.
file_system() { df --block-size=1M --output="$1" "$(nearest_directory "$2")" | sed -n '2s/^ *//p'; }
os_release() { sed -n "s/^$1=//p" "$host/etc/os-release" 2>/dev/null | tr -d '"' || true; }
meminfo() { awk -v name="$1:" '$1 == name { print int($2 / 1024) }' "$host/proc/meminfo"; }

check_system() {
  local name remedy="use Debian 12 or 13 on x86-64, for example in a VM"
  name=$(os_release PRETTY_NAME)
  check "Linux on x86-64" "$remedy" test "$(uname -sm)" = "Linux x86_64"
  case "$(os_release ID):$(os_release VERSION_ID):$(os_release ID_LIKE)" in
    debian:1[23]:*) present "$name" ;;
    debian:?:* | debian:1[01]:*) absent "a newer system than $name" "$remedy" ;;
    *debian* | *ubuntu*) note "$name is not supported. If the build fails, $remedy" ;;
    *) absent "Debian (this is ${name:-an unknown system})" "$remedy" ;;
  esac
}

at_least() { [ -n "$2" ] && printf '%s\n' "$1" "$2" | sort --version-sort --check=quiet; }

# Debian's are older, so "make deps" cannot install these.
check_toolchain() {
  local python remedy="install it, and put it first in PATH as"
  python=$(<.python-version)
  check "GCC 16 or later" "$remedy gcc and g++" at_least 16 "$(gcc -dumpversion 2>/dev/null)"
  check "Python $python or later" "$remedy python3" at_least "Python $python" "$(python3 --version 2>/dev/null)"
}

# module NAME COMMAND...: COMMAND succeeds if the module is loaded or built in. Otherwise the lab must be able to load it.
module() {
  if "${@:2}" >/dev/null 2>&1 || grep -qsE "/$1\.ko[.a-z]*(:|$)" "$host/lib/modules/$(uname -r)"/modules.{dep,builtin}; then
    present "the kernel module $1"
  else
    absent "the kernel module $1" "install linux-image-amd64 and reboot; for a container, run \"modprobe $1\" on its host"
  fi
}

has_controllers() {
  local name
  for name in cpu cpuset memory pids; do
    grep -qsw "$name" "$host/sys/fs/cgroup/cgroup.controllers" || grep -qE " cgroup [^ ]*\b$name\b" "$host/proc/mounts" || return
  done
}

check_overlay() { module overlay grep -w overlay "$host/proc/filesystems"; }

check_kernel() {
  check_overlay
  module br_netfilter exists "$host/proc/sys/net/bridge/bridge-nf-call-iptables"
  check "/dev/net/tun" "run as root: modprobe tun; in a container, pass the device in" exists "$host/dev/net/tun"
  check "IPv6" "boot without ipv6.disable=1, and run as root: sysctl net.ipv6.conf.all.disable_ipv6=0" \
    grep -x 0 "$host/proc/sys/net/ipv6/conf/default/disable_ipv6"
  check "the cgroup controllers cpu, cpuset, memory and pids" "boot without cgroup_disable=, and mount cgroup2 at /sys/fs/cgroup" \
    has_controllers
  check "a file system for $labs that is not an overlay" "mount a volume there, or set CLUSTER_OS_LAB_DIR" \
    test "$(file_system fstype "$labs")" != overlay
  if [ "$(id -u)" != 0 ]; then return; fi
  if ! unshare --net --mount --pid --fork true 2>/dev/null; then
    absent "the permission to create namespaces" "run outside a container, or in a privileged one"
  elif command -v ip >/dev/null; then
    # A built-in veth shows in no file.
    module veth unshare --net ip link add probe0 type veth peer name probe1
  fi
}

# check_memory NEEDED REMEDY
check_memory() {
  local total available limit
  total=$(meminfo MemTotal) available=$(meminfo MemAvailable)
  # Only a container has this file at the top.
  limit=$(grep -sx '[0-9]*' "$host/sys/fs/cgroup/memory.max" || true)
  if [ -n "$limit" ] && ((limit >> 20 < total)); then total=$((limit >> 20)); fi
  check "$(gib "$1") of memory (this host has $(gib "$total"))" "$2" test "$total" -ge "$1"
  if ((total >= $1 && available < $1)); then note "only $(gib "$available") of memory is free, and $(gib "$1") may be needed: close other programs"; fi
}

# By device: the space that is needed, the space that is free, and what needs it.
declare -A space_needed=() space_free=() space_uses=()

# plan_space SIZE DIRECTORY [VARIABLE]: VARIABLE moves the directory.
plan_space() {
  local device
  if (($1 == 0)); then return; fi
  device=$(file_system source "$2")
  space_needed[$device]=$((${space_needed[$device]:-0} + $1))
  space_free[$device]=$(file_system avail "$2")
  space_uses[$device]+=", $(gib "$1") in $2${3:+ ($3)}"
}

# plan_build_space LAB_SIZE: counts only what has never been built. A later build reuses most of an earlier one.
plan_build_space() {
  local size=0 go=5632
  exists "$cache"/root-tree/lab-* || size=$((size + 3584))
  exists "$cache"/deb/cluster-os/* || size=$((size + 4096))
  # The build removes its Go caches before the lab starts.
  if [ -z "${GOCACHE:-}" ] && [ "$(file_system source "$cache")" = "$(file_system source "$labs")" ]; then go=$((go > $1 ? go - $1 : 0)); fi
  if exists "$cache"/kube/*/hyperkube; then go=0; fi
  if [ -n "${GOCACHE:-}" ]; then plan_space "$go" "$GOCACHE" GOCACHE; else size=$((size + go)); fi
  plan_space "$size" "$cache" CLUSTER_OS_CACHE
  exists node_modules || plan_space 1024 "$PWD"
}

# check_space REMEDY
check_space() {
  local device
  for device in "${!space_needed[@]}"; do
    check "$(gib "${space_needed[$device]}") of disk space ($device has $(gib "${space_free[$device]}") free)" \
      "$1, or move one of these: ${space_uses[$device]#, }" test "${space_free[$device]}" -ge "${space_needed[$device]}"
  done
}

# check_capacity NODES [FEATURES [STORAGE_SIZES]]: memory and disk space for the build, and for a lab of NODES, which may be 0. These are
# lower bounds. The lab checks its exact needs (libs/lab/src/preflight.ts), but only after the build.
check_capacity() {
  local nodes=$1 node_memory=512 node_space=700 reserve=1024 lab_space=0 smaller=${2:+, lower NODES, set FEATURES=none}
  if [[ ${2:-all} =~ all|storage ]]; then
    node_memory=1280 reserve=4096
    if [ -z "${3:-}" ]; then node_space=$((node_space + 3072)); fi
  fi
  # A host with 4 GiB, less what its kernel takes, can compile Kubernetes.
  check_memory "$((nodes * node_memory > 3584 ? nodes * node_memory : 3584))" "add memory$smaller, or use another host"
  # A lab that exists has its space already.
  if ((nodes > 0)) && ! exists "$labs"/*/lab.json; then lab_space=$((nodes * node_space + reserve)); fi
  plan_build_space "$lab_space"
  plan_space "$lab_space" "$labs" CLUSTER_OS_LAB_DIR
  check_space "free some$smaller"
}

# A note only, because a warm cache needs much less.
note_image_space() {
  local free
  free=$(file_system avail "$cache")
  if ((free >= 30720)); then present "$(gib "$free") free for $cache"; else
    note "only $(gib "$free") is free for $cache, and the first image needs 30 GiB: free some, or set CLUSTER_OS_CACHE"
  fi
}
