#!/bin/bash
# libraries.sh [MACHINE]: prints the directory with the libraries of requirements.txt, and installs them unless they are cached.
# MACHINE is x86_64 or aarch64. The default is this computer's.
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")"
umask 022

machine=${1:-$(uname -m)}
cache=${CLUSTER_OS_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/cluster-os}/environments/libraries
libraries=$cache/$machine-$(cat requirements.txt libraries.sh | sha256sum | cut -c1-16)

install() {
  local draft=$cache/draft
  python3 -m venv --clear "$draft"
  # Wheels for the stable ABI work with every later Python.
  "$draft/bin/pip" install --quiet --disable-pip-version-check --require-hashes --only-binary :all: --no-deps --no-compile \
    --python-version 3.12 --abi abi3 --platform "manylinux2014_$machine" --platform "manylinux_2_28_$machine" \
    --target "$draft/libraries" --requirement requirements.txt
  # The scripts contain the draft's path, and RECORD has their hashes.
  rm -r "${draft:?}"/libraries/{bin,*.dist-info/RECORD}
  mv "$draft/libraries" "$libraries"
  rm -r "$draft"
}

mkdir -p "$cache"
(
  flock 9
  [ -d "$libraries" ] || install >&2
) 9>"$cache/lock"
echo "$libraries"
