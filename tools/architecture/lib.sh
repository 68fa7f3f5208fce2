# Sets the names of the architecture that CLUSTER_OS_ARCH selects from the table beside this file. Source it.
#
#   arch          Debian's name            arch_node    Node's name
#   arch_triplet  the GNU triplet          arch_go      Go's name
#   arch_uname    the output of uname -m   arch_cc      the C compiler
#   arch_suffix   "-arm64", or empty for the default. It keeps the names of caches and files apart.
# shellcheck shell=bash disable=SC2034
architecture_directory=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")

# Every build script sources this file. After a plain "su", PATH lacks chroot, mkfs and the programs that dpkg calls.
[[ :$PATH: == *:/usr/sbin:* ]] || export PATH=$PATH:/usr/sbin:/sbin

select_architecture() {
  local known=()
  while read -r arch arch_triplet arch_uname arch_node arch_go _; do
    if [[ $arch == "#"* ]]; then continue; fi
    known+=("$arch")
    if [ "$arch" = "${CLUSTER_OS_ARCH:-${known[0]}}" ]; then
      if [ "$arch" = "${known[0]}" ]; then arch_cc=gcc arch_suffix=''; else arch_cc=$arch_triplet-gcc arch_suffix=-$arch; fi
      return
    fi
  done <"$architecture_directory/table"
  echo "Cannot build for the architecture \"$CLUSTER_OS_ARCH\". Set ARCH (or CLUSTER_OS_ARCH) to one of: ${known[*]}." >&2
  exit 2
}
select_architecture

is_cross_build() { [ "$arch_uname" != "$HOSTTYPE" ]; }

# Lets this host run the programs of the selected architecture, also in a chroot. Needs root the first time after each boot.
# Call it outside private mount namespaces: the kernel forgets the emulator when the last binfmt_misc mount is gone.
enable_emulation() {
  is_cross_build || return 0
  local registry=/proc/sys/fs/binfmt_misc rule=/usr/lib/binfmt.d/qemu-$arch_uname.conf
  local entry=$registry/qemu-$arch_uname
  if [ ! -e "$entry" ]; then
    if [ ! -e "$rule" ] || [ "$(id -u)" != 0 ]; then
      echo "This host cannot run $arch programs yet. Run this as root: make deps ARCH=$arch" >&2
      return 1
    fi
    # systemd does the same at boot, but a container or a CI runner may not run it.
    [ -e "$registry/register" ] || mount -t binfmt_misc binfmt_misc "$registry" || return
    # A new /proc hides the host's mount, but the kernel still has the entry.
    [ -e "$entry" ] || cat "$rule" >"$registry/register"
  fi
  # With the flag F, the kernel keeps the emulator open, so a chroot needs no copy of it.
  if ! grep -qsx enabled "$entry" || ! grep -qs '^flags: .*F' "$entry"; then
    echo "Cannot run $arch programs: $entry is missing, is disabled or lacks the flag F." \
      "Use a host whose kernel has binfmt_misc, and register $rule there." >&2
    return 1
  fi
}

# QEMU's default ARM64 CPU emulates pointer authentication, which slows down every function call in Debian 13's programs.
if is_cross_build && [ "$arch" = arm64 ]; then export QEMU_CPU=cortex-a72; fi
