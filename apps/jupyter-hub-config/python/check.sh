#!/bin/bash
# check.sh [PYTEST ARGUMENT...]: runs ruff, mypy and pytest on the hub's module. The first run installs them, with the
# server's packages, into ~/.cache/cluster-os/python-checks.
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")"

key=$({ python3 --version && echo "$PWD" && cat requirements-dev.txt; } | sha256sum | cut -c1-16)
cache=${XDG_CACHE_HOME:-$HOME/.cache}/cluster-os/python-checks
venv=$cache/$key

install() {
  python3 -m venv --clear "$venv"
  "$venv/bin/pip" install --quiet --require-hashes --only-binary :all: --no-deps --requirement requirements-dev.txt
  # Servers run with python -I, which ignores PYTHONPATH.
  echo "$PWD" >"$("$venv/bin/python" -c 'import site; print(site.getsitepackages()[0])')/cluster_os_hub.pth"
  touch "$venv/complete"
}

mkdir -p "$cache"
(
  flock 9
  [ -e "$venv/complete" ] || install
) 9>"$cache/lock"

"$venv/bin/ruff" format --check .
"$venv/bin/ruff" check .
"$venv/bin/mypy"
"$venv/bin/pytest" --quiet "$@"
