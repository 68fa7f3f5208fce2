#!/bin/bash
# plain-debian.sh [DEB...]: prints the path of a minimal Debian 13 tree that boots in a lab, with systemd, DHCP and SSH. With
# DEB, it prints a second path: a directory with the Debian packages that apt needs to install DEB on that tree. Both are cached
# by a hash of their inputs. Building them needs root and a Debian mirror.
set -euo pipefail
umask 022
self=$(readlink -f "$0")
. "$(dirname "$self")/../../../tools/root-tree/lib.sh"
cache="$caches/plain-debian"

build_tree() {
  local out=$1 sources unit
  mapfile -t sources < <(debian_sources)
  "$repository/tools/root-tree/base.sh" "$arch" dbus,openssh-server,systemd-resolved,systemd-sysv,systemd-timesyncd "$out" "${sources[@]}"
  # apt has its defaults, so it installs recommended packages.
  rm -f "$out"/etc/apt/{sources.list,apt.conf.d/*mmdebstrap} "$out"/etc/ssh/ssh_host_* "$out/var/lib/dbus/machine-id"
  : >"$out/etc/machine-id"
  echo debian >"$out/etc/hostname"
  printf '127.0.0.1 localhost\n127.0.1.1 debian\n::1 localhost ip6-localhost ip6-loopback\n' >"$out/etc/hosts"

  # The rest adapts the tree to a container on a shared kernel.
  cp --recursive "$repository"/infra/lab/root/* "$out"
  systemctl --root="$out" enable systemd-networkd.service lab-cgroups.service lab-loop-devices.service
  # The units that belong to the packages under test stay as Debian ships them.
  for unit in $(lines "$repository/infra/lab/masked-units" | grep -vE '^(avahi-daemon|mariadb)\.'); do
    ln -sf /dev/null "$out/etc/systemd/system/$unit"
  done
  # Kernel settings outside the network namespace belong to the host.
  install -D -m 644 /dev/stdin "$out/etc/systemd/system/systemd-sysctl.service.d/lab.conf" <<'END'
[Service]
ExecStart=
ExecStart=/usr/lib/systemd/systemd-sysctl --prefix=/net
END
  find "$out"/{dev,run,tmp} -mindepth 1 -delete
}

# Runs in its own mount namespace.
download() {
  local out=$1 tree=$2 work=$1.work deb
  mkdir -p "$out" "$work"/{root,upper,overlay}
  mount -t overlay overlay -o "lowerdir=$tree,upperdir=$work/upper,workdir=$work/overlay" "$work/root"
  prepare_chroot "$work/root"
  for deb in "${@:3}"; do touch "$work/root/tmp/${deb##*/}" && mount --bind -o ro "$deb" "$work/root/tmp/${deb##*/}"; done
  mount --bind "$out" "$work/root/run/build/apt/cache/archives"
  in_chroot "$work/root" sh -c 'apt-get update --error-on=any && apt-get install --yes --download-only /tmp/*.deb'
  rm -r "$out"/{lock,partial}
}

build_dependencies() { unshare --mount --propagation private "$self" --download "$@"; }

# cached PATH COMMAND ARGUMENT...: unless PATH exists, runs COMMAND with a new path and the arguments. Prints PATH.
cached() {
  if [ ! -d "$1" ]; then
    rm -rf --one-file-system "$cache/draft"
    mkdir "$cache/draft"
    "$2" "$cache/draft/out" "${@:3}" >&2 9>&-
    mv -T "$cache/draft/out" "$1"
    rm -rf --one-file-system "$cache/draft"
  fi
  echo "$1"
}

if [ "${1:-}" = --download ]; then
  download "${@:2}"
  exit
fi

mkdir -p "$cache"
exec 9>"$cache/.lock"
flock 9
tree="$cache/tree-$({ declare -f build_tree && hash_paths tools/root-tree/base.sh infra/lab/{masked-units,root}; } | hash)"
cached "$tree" build_tree
"$repository/tools/root-tree/forget-old.sh" "$cache" 'tree-*' 0 "$tree"
[ $# != 0 ] || exit 0

# Every build has its own version, which does not affect what it needs from Debian.
relations=$(for deb in "$@"; do dpkg-deb --field "$deb" Package Pre-Depends Depends Recommends Conflicts; done |
  sed -E 's/(cluster-os[a-z-]*) \([^)]*\)/\1/g')
dependencies="$cache/dependencies-$(hash <<<"$tree $relations")"
cached "$dependencies" build_dependencies "$tree" "$@"
"$repository/tools/root-tree/forget-old.sh" "$cache" 'dependencies-*' 1 "$dependencies"
