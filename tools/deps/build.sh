#!/bin/bash
# build.sh: builds the Debian packages of a node and the Debian tree of the lab, and prints the packages' paths. Each step that is
# not cached prints one line; its output goes to dist/logs.
set -euo pipefail
. "$(dirname "$(readlink -f "$0")")/lib.sh"

# The tree mostly waits for downloads, so it is built while Kubernetes compiles. Its line is shown afterwards.
tree='' kube=''
tree_report=$(mktemp)
# A background job ignores Ctrl-C. Each has its own process group, so that all of it can be stopped.
stop_jobs() { for job in $tree $kube; do kill -- "-$job" 2>/dev/null || true; done; }
trap 'rm -f "$tree_report"; stop_jobs' EXIT
set -m
# Only root can build the tree. Another user can still get packages that are in the cache.
if [ "$(id -u)" = 0 ]; then
  step root-tree "Building the nodes' Debian tree" tools/root-tree/build.sh >"$tree_report" 2>&1 </dev/null &
  tree=$!
fi
step kube "Building Kubernetes (up to 20 minutes the first time)" tools/kube/build.sh </dev/null &
kube=$!
set +m

# The first failure stops the other job. "wait -n" can miss a job that has already exited.
has_exited() { [ -n "$1" ] && ! kill -0 "$1" 2>/dev/null; }
status=0
while [ -n "$tree$kube" ] && [ "$status" = 0 ]; do
  if has_exited "$tree"; then
    wait "$tree" || status=$?
    tree=
  elif has_exited "$kube"; then
    wait "$kube" || exit
    kube=
  else
    sleep 0.2
  fi
done
# Ends the line of an unfinished step.
if [ -n "$kube" ]; then echo; fi
cat "$tree_report"
[ "$status" = 0 ] || exit "$status"

packages=$(node tools/deb/packages.ts core feature)
for package in $packages; do
  step "$package" "Building the package $package" node tools/deb/build.ts "$package"
  built+=("$(tail -n 1 "$logs/$package.log")")
done
printf '%s\n' "${built[@]}"
