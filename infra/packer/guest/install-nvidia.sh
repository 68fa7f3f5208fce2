#!/bin/bash
# install-nvidia.sh SERIES TOOLKIT_DIRECTORY: adds the NVIDIA driver without graphics, the container toolkit's programs from
# TOOLKIT_DIRECTORY, and the services that offer the GPUs to pods. Run it as root in a Debian 13 node image or
# chroot, before provision.sh.
set -euo pipefail
here=$(dirname "$(readlink -f "$0")")
export DEBIAN_FRONTEND=noninteractive LC_ALL=C.UTF-8

fail() {
  echo "install-nvidia.sh: $1" >&2
  exit "${2:-1}"
}

[ $# = 2 ] || fail "usage: install-nvidia.sh SERIES TOOLKIT_DIRECTORY" 2
series=$1 toolkit=$2
[[ $series =~ ^[0-9]+$ && -f $here/nvidia-$series.packages ]] || fail "there is no package list for the driver series $series" 2
mapfile -t packages < <(grep -v '^#' "$here/nvidia-$series.packages")
sources=/etc/apt/sources.list.d/debian.sources
[ -f "$sources" ] || fail "$sources is missing. Build on a Debian 13 node image."

sed 's/^Components:.*/Components: contrib non-free/' "$sources" >/etc/apt/sources.list.d/nvidia.sources
apt-get update
# The kernel is named so that it is upgraded to the version of the headers.
apt-get install --yes --no-install-recommends -o DPkg::Lock::Timeout=300 linux-image-amd64 linux-headers-amd64 "${packages[@]}"

# DKMS only warns if it builds nothing. GRUB boots the newest kernel.
kernel=$(printf '%s\n' /boot/vmlinuz-* | sort --version-sort | tail -n 1)
kernel=${kernel#/boot/vmlinuz-}
module=$(compgen -G "/usr/lib/modules/$kernel/updates/dkms/nvidia*-uvm.ko*") ||
  fail "DKMS built no NVIDIA module for Linux $kernel. See make.log below /var/lib/dkms."
module=${module/-uvm.ko/.ko}
version=$(modinfo --field version "$module")
[[ $version == "$series".* ]] || fail "$module has the version $version, which is not of the series $series"
echo "Built the NVIDIA module $version for Linux $kernel: $module"

install -m 755 -t /usr/bin "$toolkit"/{nvidia-ctk,nvidia-cdi-hook,nvidia-device-plugin}
nvidia-ctk --version
nvidia-device-plugin --version
install -m 755 -t /usr/sbin "$here/nvidia-pod-gpus"
install -m 644 -t /etc/systemd/system "$here"/nvidia-*.{service,path}
systemctl enable nvidia-cdi.service nvidia-device-plugin.service nvidia-pod-gpus.{service,path}
