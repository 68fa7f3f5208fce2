#!/bin/bash
# base.sh ARCH PACKAGES OUT SOURCE...: installs Debian 13 with PACKAGES (separated by commas) from the apt sources into the
# new directory OUT. The result is a cache: infra/image/provision.sh would install the same packages. Needs root.
set -euo pipefail
arch=$1 packages=$2 out=$3

# The mount namespace ends with mmdebstrap, so a killed build leaves no mount behind.
# shellcheck disable=SC2016
exec nice unshare --mount --propagation private mmdebstrap \
  --mode=root --variant=minbase --format=directory --architectures="$arch" --include="$packages" \
  --aptopt='APT::Sandbox::User "root"' \
  --aptopt='APT::Install-Recommends "false"' \
  --aptopt='Acquire::Languages "none"' \
  --aptopt='Acquire::Retries "3"' \
  --dpkgopt='force-unsafe-io' \
  --dpkgopt='path-exclude=/usr/share/man/[a-z][a-z][/_.]*' \
  --dpkgopt='path-exclude=/usr/share/info/*' \
  --dpkgopt='path-exclude=/usr/share/locale/*' \
  --dpkgopt='path-exclude=/usr/share/doc/*' \
  --dpkgopt='path-include=/usr/share/doc/*/copyright' \
  --dpkgopt='path-include=/usr/share/doc/cluster-os*' \
  --setup-hook='mkdir -p "$1/etc/initramfs-tools/conf.d" && echo RESUME=none >"$1/etc/initramfs-tools/conf.d/resume"' \
  trixie "$out" "${@:4}"
