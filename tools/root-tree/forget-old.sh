#!/bin/bash
# forget-old.sh DIRECTORY PATTERN COUNT [PATH...]: removes the subdirectories of DIRECTORY whose names match PATTERN. It keeps
# the COUNT newest, each PATH, and any that a mount uses, because a lab machine may be running on it.
set -euo pipefail
directory=$1 pattern=$2 count=$3
shift 3

declare -A excepted=()
for path in "$@"; do excepted[$path]=yes; done

find "$directory" -mindepth 1 -maxdepth 1 -type d -name "$pattern" -printf '%T@ %p\n' | sort -rn | cut -d ' ' -f 2- |
  while read -r path; do
    if [ -n "${excepted[$path]:-}" ]; then continue; fi
    if [ "$count" -gt 0 ]; then count=$((count - 1)) && continue; fi
    if ! grep -qsF "$path" /proc/[0-9]*/mountinfo; then rm -rf --one-file-system "$path"; fi
  done
