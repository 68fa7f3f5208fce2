#!/bin/bash
# libraries.sh [DIRECTORY]: prints the path of a tar file with requirements.txt installed for the nodes' Python, and builds it unless it is cached.
# DIRECTORY contains requirements.txt. The default is this script's own.
# To update the pins:
#   uv pip compile --python-platform x86_64-manylinux_2_36 --python-version 3.13 --no-header --no-annotate --upgrade requirements.in -o requirements.txt
set -euo pipefail
script=$(readlink -f "$0")
cd "${1:-$(dirname "$script")}"
umask 022

cache=${CLUSTER_OS_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/cluster-os}/workflows
archive=$cache/$(cat requirements.txt "$script" | sha256sum | cut -c1-16).tar

build() {
  local draft=$cache/draft
  python3 -m venv --clear "$draft"
  "$draft/bin/pip" install --quiet --disable-pip-version-check --no-deps --no-compile --ignore-requires-python --python-version 3.13 \
    --platform manylinux_2_28_x86_64 --platform manylinux2014_x86_64 --target "$draft/libraries" --requirement requirements.txt
  tar --create --file "$draft/libraries.tar" --directory "$draft/libraries" .
  mv "$draft/libraries.tar" "$archive"
  rm -r "$draft"
}

mkdir -p "$cache"
(
  flock 9
  [ -f "$archive" ] || build >&2
) 9>"$cache/lock"
echo "$archive"
