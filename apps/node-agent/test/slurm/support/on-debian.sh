#!/bin/bash
# on-debian.sh TREE DIRECTORY: runs $PROGRAM with $NODE, both below $REPOSITORY, on a disposable Debian; see sandbox.sh. Its
# output is written to DIRECTORY/seen/printed.
set -euo pipefail
. "$REPOSITORY/libs/slurm/test/sandbox.sh"
mkdir -p "$root$REPOSITORY" && mount --bind "$REPOSITORY" "$root$REPOSITORY"
inside "$NODE" --conditions=@cluster-os/source "$PROGRAM" >"$seen/printed"
