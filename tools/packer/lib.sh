# Functions shared by the scripts in this directory. Source it; it changes to the repository root.
# shellcheck shell=bash
# shellcheck disable=SC2034
. "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/../deps/lib.sh"
. tools/root-tree/lib.sh

templates=(debian gpu ubuntu)
cache="${CLUSTER_OS_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/cluster-os}"
# Without CHECKPOINT_DISABLE, Packer reports each run to HashiCorp.
export CHECKPOINT_DISABLE=1 PACKER_CACHE_DIR="$cache/packer/downloads"

fail() {
  echo "tools/packer/${0##*/}: $1" >&2
  exit "${2:-1}"
}

require_root() { [ "$(id -u)" = 0 ] || fail "needs root, $1"; }

require_packer() {
  command -v packer >/dev/null || fail "packer is not installed. See what to do with: make verify-prereqs"
}

# require_template NAME
require_template() {
  local known
  for known in "${templates[@]}"; do [ "$1" != "$known" ] || return 0; done
  fail "there is no template $1. Set TEMPLATE to one of: ${templates[*]}" 2
}

# require_nvidia_series SERIES
require_nvidia_series() {
  [[ $1 =~ ^(535|550)$ ]] || fail "NVIDIA_SERIES is $1. Use 535 or 550." 2
}

# create_work_directory PARENT: sets $work to a new directory that is removed when the script ends.
create_work_directory() {
  mkdir -p "$1"
  work=$(mktemp -d "$1/.packer.XXXXXX")
  trap 'rm -rf --one-file-system "$work"' EXIT
}

# prepare TEMPLATE: creates an SSH key, the cloud-init seed and the upload directory in $work, and sets Packer's variables
# for them. Packer reads PKR_VAR_name as the variable name.
prepare() {
  local seed=debian
  if [ "$1" = ubuntu ]; then seed=ubuntu; fi
  mkdir "$work"/{seed,upload}
  ssh-keygen -q -t ed25519 -N '' -C packer -f "$work/key"
  sed "s|@SSH_KEY@|$(cat "$work/key.pub")|" "infra/packer/seed/$seed.yaml" >"$work/seed/user-data"
  echo "instance-id: packer-$(cat /proc/sys/kernel/random/uuid)" >"$work/seed/meta-data"
  cp -r infra/image infra/packer/guest "$work/upload/"
  cp infra/systemd/libexec/nvidia-driver "$work/upload/guest/"
  cp "$work/key.pub" "$work/upload/build-key.pub"
  export PKR_VAR_seed_directory="$work/seed" PKR_VAR_upload_directory="$work/upload" PKR_VAR_ssh_private_key_file="$work/key"
  export PKR_VAR_output_directory="$work/output" PKR_VAR_serial_log="$work/serial.log"
}

checksum_of() { echo "sha256:$(sha256sum <"$1" | cut -d ' ' -f 1)"; }

# in_new_chroot SUITE PACKAGES COMMAND: runs the shell command in a new Debian tree with PACKAGES (separated by commas) and a
# copy of $work at /build. The tree is discarded.
in_new_chroot() {
  local mirror
  mirror=$(debian_mirror)
  # shellcheck disable=SC2016
  BUILD=$work CHECK=$3 CLUSTER_OS_DEBIAN_MIRROR=$mirror TMPDIR=/var/tmp INITRD=No unshare --mount --propagation private mmdebstrap \
    --mode=root --variant=minbase --format=null --include="$2" \
    --aptopt='APT::Sandbox::User "root"' --aptopt='Acquire::Languages "none"' --dpkgopt=force-unsafe-io \
    --customize-hook='cp -r "$BUILD" "$1/build"' \
    --customize-hook='chroot "$1" env -u APT_CONFIG -u TMPDIR bash -euo pipefail -c "$CHECK"' \
    "$1" /dev/null "deb $mirror $1 main"
}
