#!/bin/bash
# work.sh DIRECTORY: runs each kind of work in DIRECTORY, which must not exist, and prints one line for each: its name, its
# milliseconds, and the milliseconds for which this node's processors were busy meanwhile.
set -euo pipefail
directory=$1
inputs=/var/tmp/bench-home-inputs

# 5,000 distinct files of 1 to 8 KiB in 250 directories, and a packed Git repository of them.
make_inputs() {
  rm -rf "$inputs.draft" && mkdir "$inputs.draft" && cd "$inputs.draft"
  python3 - <<'PYTHON'
import os
for number in range(5000):
    directory = f"tree/{number // 200}/{number // 20 % 10}"
    os.makedirs(directory, exist_ok=True)
    with open(f"{directory}/{number}.txt", "w") as file:
        file.write(os.urandom(512 * (1 + number % 8)).hex())
PYTHON
  tar --create --file tree.tar tree
  git init --quiet --bare repository
  local git=(git --git-dir repository --work-tree tree -c user.name=bench -c user.email=bench@example.org)
  "${git[@]}" add .
  "${git[@]}" commit --quiet --message tree
  "${git[@]}" gc --quiet
  git --git-dir repository config core.bare false
  rm -r tree
  python3 -m venv venv
  mv "$inputs.draft" "$inputs"
}

busy_ms() { awk '/^cpu / { print 10 * ($2 + $3 + $4 + $7 + $8) }' /proc/stat; }

# What a command leaves unwritten must not slow the next one.
measure() {
  local name=$1 start busy
  shift
  sync --file-system .
  start=$(date +%s%3N) busy=$(busy_ms)
  "$@" >/dev/null
  echo "$name $(($(date +%s%3N) - start)) $(($(busy_ms) - busy))"
}

# The first two runs fill the caches and settle Git's index.
measure_warm() {
  "${@:2}" >/dev/null
  sleep 1
  "${@:2}" >/dev/null
  measure "$@"
}

[ -d "$inputs" ] || (make_inputs)
mkdir "$directory"
trap 'cd / && rm -rf "$directory"' EXIT
cd "$directory"

measure unpack tar --extract --no-same-owner --file "$inputs/tree.tar"
measure copy cp --recursive tree copy
cp --recursive "$inputs/repository" tree/.git
measure_warm status git -C tree status --porcelain
cp --archive "$inputs/venv" venv
measure_warm import venv/bin/python -c 'import pip._internal.commands.install'
measure write dd if=/dev/zero of=large bs=1M count=1024 conv=fsync status=none
dd if=large iflag=nocache count=0 status=none
measure read dd if=large of=/dev/null bs=1M status=none
# Last, because Ceph frees a deleted file's data in the background.
measure delete rm --recursive copy
