#!/bin/bash
# podman.sh: installs Debian's Podman for the container scenario, unless it is there. Needs root only then.
set -euo pipefail
. "$(dirname "$(readlink -f "$0")")/lib.sh"

packages=(podman iptables)
# Docker's containerd.io has its own runc, and conflicts with Debian's package.
command -v runc >/dev/null || packages+=(runc)
install_packages podman "Installing Podman" "${packages[@]}"
