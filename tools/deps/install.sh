#!/bin/bash
# install.sh: installs the Debian packages that the build, the tests and the lab need. Needs root only if one is missing.
set -euo pipefail
. "$(dirname "$(readlink -f "$0")")/lib.sh"

packages=(
  ca-certificates git                                    # downloads; the repository tests
  make gcc libc6-dev                                     # the pause container
  g++ python3                                            # node-gyp: the native part of libs/node-wireguard
  mmdebstrap zstd dpkg-dev                               # the machines' Debian tree, our packages
  systemd-container iproute2 nftables conntrack          # machines and their network
  procps kmod                                            # pgrep, sysctl and modprobe, which a minimal Debian lacks
  dnsmasq-base curl openssh-client                       # the lab's router and laptop
  buildah                                                # the operator's image
  haproxy                                                # the balancer's tests
  wireguard-tools iputils-ping openssl                   # looking at the mesh from outside
)

install_packages apt "Installing Debian packages" "${packages[@]}"
