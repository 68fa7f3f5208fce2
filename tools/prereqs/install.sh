#!/bin/bash
# install.sh: installs what `make deps` installs, and Packer where the distribution has it. Then it runs verify.sh, which
# reports what no package can provide. Needs root only if a package is missing.
set -euo pipefail
. "$(dirname "$(readlink -f "$0")")/../deps/lib.sh"

if ! command -v apt-get >/dev/null; then
  echo "install.sh: this host has no apt. Use Debian 12 or 13, for example in a VM." >&2
  exit 1
fi

# First, because it installs make.
tools/deps/install.sh
make --no-print-directory deps
# Debian 13 does not have Packer.
if ! command -v packer >/dev/null && grep -qsx VERSION_CODENAME=bookworm /etc/os-release; then
  if [ "$(id -u)" = 0 ]; then install_packages apt-packer "Installing Packer" packer; fi
fi
exec tools/prereqs/verify.sh
