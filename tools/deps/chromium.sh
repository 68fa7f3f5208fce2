#!/bin/bash
# chromium.sh: installs Debian's Chromium and certutil for the JupyterHub scenario, unless they are there. Needs root only then.
set -euo pipefail
. "$(dirname "$(readlink -f "$0")")/lib.sh"

install_packages chromium "Installing Chromium" chromium fonts-dejavu-core libnss3-tools
