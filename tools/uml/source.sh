#!/bin/bash
# source.sh OUT: unpacks the newest kernel source of trixie-backports into the new directory OUT. Debian 13's own kernel is too
# old: its User-Mode Linux has neither seccomp mode nor several CPUs. The host's apt configuration and lists stay unchanged.
set -euo pipefail
# shellcheck source=tools/root-tree/lib.sh
. "$(dirname "$(readlink -f "$0")")/../root-tree/lib.sh"
out=$1 work=$1.download

rm -rf --one-file-system "$work"
trap 'rm -rf --one-file-system "$work"' EXIT
mkdir -p "$work"/{empty,source,lists/partial,cache/archives/partial}
cd "$work"
echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $(debian_mirror) trixie-backports main" >sources.list
apt=(
  -o "Dir::Etc::SourceList=$work/sources.list" -o "Dir::Etc::SourceParts=$work/empty" -o "Dir::State::Lists=$work/lists"
  -o "Dir::Cache=$work/cache" -o Dir::State::status=/dev/null -o Acquire::Languages=none -o APT::Sandbox::User=root
)
apt-get "${apt[@]}" update --error-on=any
package=$(apt-cache "${apt[@]}" pkgnames linux-source- | sort --version-sort | tail -n 1)
apt-get "${apt[@]}" download "${package:?trixie-backports has no kernel source; set CLUSTER_OS_DEBIAN_MIRROR to a complete mirror}"
dpkg-deb --fsys-tarfile "$package"_*.deb | tar --extract --to-stdout "./usr/src/$package.tar.xz" |
  tar --extract --xz --strip-components=1 --directory=source
mv -T source "$out"
