#!/bin/bash
# check.sh [PYTEST ARGUMENT...]: runs ruff, mypy and pytest on the builder. The first run installs them into
# ~/.cache/cluster-os/python-checks.
set -euo pipefail
here=$(dirname "$(readlink -f "$0")")
. "$here/../../tools/deps/lib.sh"
install_packages environment-builder "Installing the builder's tools" bubblewrap python3-venv squashfs-tools zstd
cd "$here"

cache=${XDG_CACHE_HOME:-$HOME/.cache}/cluster-os/python-checks
venv=$cache/$({ python3 --version && cat requirements-dev.txt; } | sha256sum | cut -c1-16)

mkdir -p "$cache"
(
  flock 9
  if [ ! -e "$venv/complete" ]; then
    python3 -m venv --clear "$venv"
    "$venv/bin/pip" install --quiet --require-hashes --only-binary :all: --no-deps --requirement requirements-dev.txt
    touch "$venv/complete"
  fi
) 9>"$cache/lock"

"$venv/bin/ruff" format --check .
"$venv/bin/ruff" check .
"$venv/bin/mypy"
"$venv/bin/pytest" --quiet "$@"
