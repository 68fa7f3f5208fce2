#!/bin/bash
# workspace.sh: installs node_modules, which includes Node 26. If there is no npm, installs Debian's first (as root).
set -euo pipefail
. "$(dirname "$(readlink -f "$0")")/lib.sh"

# npm must run on the system's Node: `npm ci` deletes the workspace's, and Debian's npm finds its modules only with Debian's Node.
PATH=$(tr : '\n' <<<"$PATH" | grep -v '/node_modules/\.bin$' | paste -s -d :)

command -v npm >/dev/null || install_packages apt-npm "Installing npm" ca-certificates npm
step npm "Installing the workspace's npm packages" npm ci
