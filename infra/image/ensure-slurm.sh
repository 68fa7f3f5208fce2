#!/bin/bash
# ensure-slurm.sh [--simulate]: where the distribution's SLURM is older than 24.11, builds Debian 13's source package and
# installs the packages in packages/slurm from it. provision.sh calls it as root, after apt-get update.
# With --simulate, it downloads and adapts the source and resolves the build dependencies, but compiles nothing.
set -euo pipefail

here=$(dirname "$(readlink -f "$0")")
minimum=24.11
mirror=${CLUSTER_OS_DEBIAN_MIRROR:-http://deb.debian.org/debian}
keyring=/usr/share/keyrings/debian-archive-keyring.gpg
export DEBIAN_FRONTEND=noninteractive LC_ALL=C.UTF-8

fail() {
  echo "ensure-slurm.sh: $1" >&2
  exit "${2:-1}"
}

apt_get() { apt-get --yes --no-install-recommends -o DPkg::Lock::Timeout=300 "$@"; }
installed() { dpkg-query --show --showformat='${db:Status-Status} ${Package}\n' | sed -n 's/^installed //p' | sort -u; }
# The version that apt would install or keep. Empty if there is none.
candidate() { apt-cache policy "$1" | sed -n 's/^ *Candidate: \([0-9].*\)/\1/p'; }
is_new_enough() { dpkg --compare-versions "$(candidate slurm-wlm)" ge "$minimum"; }

# apt checks the archive's signature, and through it the checksums of the source files. It has its own state here, so the
# system never sees Debian 13's binary packages.
download_source() {
  mkdir -p apt/{empty,lists/partial}
  echo "deb-src [signed-by=$keyring] $mirror trixie main" >apt/sources.list
  local options=(
    -o "Dir::Etc::SourceList=$work/apt/sources.list" -o "Dir::Etc::SourceParts=$work/apt/empty"
    -o "Dir::State::Lists=$work/apt/lists" -o "Dir::Cache=$work/apt" -o APT::Sandbox::User=root
    -o Acquire::AllowInsecureRepositories=false -o APT::Get::AllowUnauthenticated=false
  )
  apt-get "${options[@]}" --error-on=any update && apt-get "${options[@]}" source --download-only slurm-wlm ||
    fail "could not get SLURM's source with a valid Debian signature from $mirror. Check the network and CLUSTER_OS_DEBIAN_MIRROR."
  # The uploader's own key is not on this system, and the archive's signature covers the file.
  dpkg-source --no-check --extract slurm-wlm_*.dsc source
}

adapt_source() {
  # A later package from the distribution or from Debian 13 replaces this one.
  sed -i '1s/)/~clusteros1)/' source/debian/changelog
  # That dpkg is needed only for the change to a 64-bit time_t on 32-bit architectures.
  sed -i 's/dpkg-dev (>= 1\.22\.5)/dpkg-dev/' source/debian/control
  if [ -z "$(candidate libpmix2t64)" ]; then sed -i 's/libpmix2t64/libpmix2/' source/debian/control; fi
  # systemd before 257 rejects "u!", and the user slurm would not be created.
  sed -i 's/^u!/u/' source/debian/*.sysusers
}

case "$*" in
  "") simulate=false ;;
  --simulate) simulate=true ;;
  *) fail "usage: ensure-slurm.sh [--simulate]" 2 ;;
esac
if is_new_enough; then exit 0; fi
[ "$(id -u)" = 0 ] || fail "installing packages needs root"
echo "This system offers no SLURM $minimum or later. Using Debian 13's source package."

work=$(mktemp -d /var/tmp/slurm-build.XXXXXX)
trap 'rm -rf "$work"' EXIT
cd "$work"
installed >before
mapfile -t missing < <(printf '%s\n' debian-archive-keyring dpkg-dev | comm -23 - before)
if [ ${#missing[@]} != 0 ]; then apt_get install "${missing[@]}"; fi
download_source
adapt_source
if $simulate; then
  apt_get --simulate build-dep --arch-only ./source
  echo "The build dependencies of SLURM $(dpkg-parsechangelog --file source/debian/changelog --show-field Version) can be installed."
  exit 0
fi

apt_get build-dep --arch-only ./source
(cd source && DEB_BUILD_OPTIONS="nocheck noautodbgsym optimize=-lto" dpkg-buildpackage --build=any --no-sign --jobs="$(nproc)")

# The image does not keep the build tools. apt installs the libraries that SLURM needs again.
mapfile -t added < <(installed | comm -13 before -)
if [ ${#added[@]} != 0 ]; then apt_get purge "${added[@]}"; fi
mapfile -t wanted < <(sed -e '/^#/d' -e '/^$/d' "$here/packages/slurm")
built=("$work"/*.deb)
apt_get -o APT::Sandbox::User=root "${built[@]/#/--with-source=}" install "${wanted[@]}"
is_new_enough || fail "the packages were built, but apt did not install them. Look for a pin in /etc/apt/preferences.d."
