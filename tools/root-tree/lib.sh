# Functions for the scripts that build Debian trees. Source it.
# shellcheck shell=bash
repository=$(readlink -f "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/../..")
. "$repository/tools/architecture/lib.sh"
caches=${CLUSTER_OS_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/cluster-os}

hash() { sha256sum | cut -d ' ' -f 1; }

# hash_paths PATH...: hashes the names, executable bits and content of files and directories, given relative to the repository.
hash_paths() (
  cd "$repository" || exit
  { find "$@" -type f -exec sha256sum {} + && find "$@" -type f -perm -u+x; } | LC_ALL=C sort | hash
)

# lines FILE...: prints the entries of lists, sorted and without comments.
lines() { sed -e '/^#/d' -e '/^$/d' "$@" | LC_ALL=C sort -u; }

# host_mirror LABEL DEFAULT: prints the mirror that this host uses for the archive with that label. Only HTTP and HTTPS count,
# because an address such as mirror+file: or cdrom: does not work in a chroot.
host_mirror() {
  # shellcheck disable=SC2016
  apt-get indextargets --format '$(LABEL)|$(REPO_URI)' 'Created-By: Packages' |
    awk -F '|' -v label="$1" -v mirror="$2" '$1 == label && $2 ~ /^https?:/ && !found++ { mirror = $2 } END { print mirror }'
}

debian_mirror() { echo "${CLUSTER_OS_DEBIAN_MIRROR:-$(host_mirror Debian http://deb.debian.org/debian)}"; }

# Prints apt sources for Debian 13.
debian_sources() {
  local mirror
  mirror=$(debian_mirror)
  printf 'deb %s %s main non-free-firmware\n' "$mirror" trixie "$mirror" trixie-updates \
    "$(host_mirror Debian-Security http://deb.debian.org/debian-security)" trixie-security
}

# prepare_chroot TREE: mounts what apt and package scripts need in TREE, and copies infra to its /run/build/infra.
# Call it in a private mount namespace.
prepare_chroot() {
  local tree=$1 device stream
  mount -t proc proc "$tree/proc"
  mount -t tmpfs -o mode=755 tmpfs "$tree/run"
  mount -t tmpfs -o mode=1777 tmpfs "$tree/tmp"
  # New device nodes, so that no package can change the host's or reach its disks.
  mount -t tmpfs -o mode=755 tmpfs "$tree/dev"
  for device in null:3 zero:5 full:7 random:8 urandom:9; do mknod -m 666 "$tree/dev/${device%:*}" c 1 "${device#*:}"; done
  ln -s /proc/self/fd "$tree/dev/fd"
  for stream in stdin:0 stdout:1 stderr:2; do ln -s "/proc/self/fd/${stream#*:}" "$tree/dev/${stream%:*}"; done

  # Everything about the build host stays in /run, which is not part of the tree.
  local build="$tree/run/build"
  mkdir -p "$build"/{empty,apt/{lists,cache/archives}/partial} "$tree/run/systemd/resolve"
  cp -r "$repository/infra" "$build/infra"
  debian_sources >"$build/sources.list"
  cp /etc/resolv.conf "$tree/run/systemd/resolve/stub-resolv.conf"
  ln -sfn ../run/systemd/resolve/stub-resolv.conf "$tree/etc/resolv.conf"
  cp /etc/hosts "$tree/etc/hosts"
  cat >"$build/apt.conf" <<'END'
Dir::Etc::SourceList "/run/build/sources.list";
Dir::Etc::SourceParts "/run/build/empty";
Dir::State::Lists "/run/build/apt/lists";
Dir::Cache "/run/build/apt/cache";
Acquire::Languages "none";
Acquire::Retries "3";
APT::Sandbox::User "root";
DPkg::Options:: "--force-unsafe-io";
DPkg::Use-Pty "false";
END
}

# in_chroot TREE COMMAND...: runs COMMAND in a tree that prepare_chroot has set up.
in_chroot() {
  local inherited
  mapfile -t inherited < <(env | grep -E '^((https?|no)_proxy|QEMU_CPU)=')
  chroot "$1" /usr/bin/env -i PATH=/usr/sbin:/usr/bin LC_ALL=C.UTF-8 DEBIAN_FRONTEND=noninteractive \
    APT_CONFIG=/run/build/apt.conf "${inherited[@]}" "${@:2}"
}

# lab_tree_key BASE PATH...: the cache key of a tree from derive_lab_tree. PATH are the inputs of its driver.
lab_tree_key() {
  {
    basename "$1"
    hash_paths infra/image/{provision.sh,generalize.sh,apt,packages/kubeadm} infra/lab/{provision.sh,test-tools} \
      tools/root-tree/{derive,lib}.sh "${@:2}"
  } | hash
}

# derive_lab_tree BASE OUT nspawn|qemu: builds the root file system of a lab node in the new directory OUT.
derive_lab_tree() {
  "$repository/tools/root-tree/derive.sh" "$1" "$2" /run/build/infra/lab/provision.sh "$3" &&
    find "$2"/{dev,run,tmp} -mindepth 1 -delete
}
