#!/bin/bash
# install.sh: installs the Debian packages that the build, the tests and the lab need. Needs root only if one is missing.
# With --list, it only prints their names.
set -euo pipefail
. "$(dirname "$(readlink -f "$0")")/lib.sh"

packages=(
  ca-certificates git                                    # downloads; the repository tests
  make gcc g++ libc6-dev                                 # the linker and headers; the compiler of the guests' kernel
  libatomic1                                             # Node.js
  python3 python3-venv                                   # tests that run the nodes' scripts with Debian's Python
  bubblewrap bzip2                                       # the environment builder and its tests
  mmdebstrap zstd dpkg-dev                               # the lab's Debian tree, our packages
  debian-archive-keyring                                 # verifying that tree's packages
  shellcheck                                             # checking the shell scripts
  systemd-container iproute2 nftables conntrack          # lab machines and their network
  procps kmod                                            # pgrep, sysctl and modprobe, which a minimal Debian lacks
  dnsmasq-base curl openssh-client                       # the lab's router and laptop
  buildah                                                # the operator's image
  haproxy busybox                                        # the tests of the balancer and of the API's LAN address
  wireguard-tools iputils-ping openssl                   # inspecting the mesh from outside
  fdisk e2fsprogs dosfstools squashfs-tools              # the installer's tests
  ntfs-3g                                                # the Windows disk of the installer's scenario
  rsync attr                                             # storage-agent's tests of homes and quotas
  mtools xorriso qemu-utils                              # make release reads the images
  gpg gpg-agent                                          # signing the apt mirror of the scenarios
)
if is_cross_build; then
  packages+=(
    "crossbuild-essential-$arch"                         # the C and C++ compilers
    qemu-user-static arch-test                           # Debian's package scripts run under emulation
  )
fi

if [ "${1:-}" = --list ]; then printf '%s\n' "${packages[@]}" && exit; fi
install_packages apt "Installing Debian packages" "${packages[@]}"
if [ "$(id -u)" = 0 ]; then enable_emulation; fi
