#!/bin/bash
# build.sh: builds the Debian packages of a node and the Debian tree of the lab, and prints the packages' paths. Each step that is
# not cached prints one line; its output goes to dist/logs.
set -euo pipefail
. "$(dirname "$(readlink -f "$0")")/lib.sh"

# The tree mostly waits for downloads, so it is built while Kubernetes compiles. Its line is shown afterwards.
tree=
tree_report=$(mktemp)
# A background job ignores Ctrl-C. It has its own process group, so that all of it can be stopped.
trap 'rm -f "$tree_report"; [ -z "$tree" ] || kill -- "-$tree" 2>/dev/null' EXIT
# Only root can build the tree. Another user can still get packages that are in the cache.
if [ "$(id -u)" = 0 ]; then
  set -m
  step root-tree "Building the nodes' Debian tree" tools/root-tree/build.sh >"$tree_report" 2>&1 </dev/null &
  tree=$!
  set +m
fi

step kube "Building Kubernetes (up to 20 minutes the first time)" tools/kube/build.sh

if [ -n "$tree" ]; then
  status=0
  wait "$tree" || status=$?
  tree=
  cat "$tree_report"
  [ "$status" = 0 ] || exit "$status"
fi

packages=$(node tools/deb/packages.ts core feature)
for package in $packages; do
  step "$package" "Building the package $package" node tools/deb/build.ts "$package"
  built+=("$(tail -n 1 "$logs/$package.log")")
done
printf '%s\n' "${built[@]}"
