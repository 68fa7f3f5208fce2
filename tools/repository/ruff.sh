#!/bin/bash
# ruff.sh ARGUMENT...: runs the version of ruff that the environment builder pins. The first run installs it.
set -euo pipefail
here=$(dirname "$(readlink -f "$0")")
requirement=$(sed -n '/^ruff==/,/[^\\]$/p' "$here/../../apps/environment-builder/requirements-dev.txt")
cache=${XDG_CACHE_HOME:-$HOME/.cache}/cluster-os/python-checks
venv=$cache/ruff-$(sha256sum <<<"$requirement" | cut -c1-16)

mkdir -p "$cache"
(
  flock 9
  if [ ! -e "$venv/complete" ]; then
    python3 -m venv --clear "$venv"
    echo "$requirement" >"$venv/requirements.txt"
    "$venv/bin/pip" install --quiet --require-hashes --only-binary :all: --requirement "$venv/requirements.txt"
    touch "$venv/complete"
  fi
) 9>"$venv.lock"
exec "$venv/bin/ruff" "$@"
