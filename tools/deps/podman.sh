#!/bin/bash
# podman.sh: installs Debian's Podman for the container scenario, unless it is there. Needs root only then.
set -euo pipefail
. "$(dirname "$(readlink -f "$0")")/lib.sh"

install_packages podman "Installing Podman" podman runc iptables
