#!/bin/bash
# build.sh [--lab [FEATURE...]]: builds the Debian packages of a node and the Debian tree of the lab, and prints the packages'
# paths. With --lab, it builds what a lab with these features needs. Progress goes to standard error, and the output of each step to
# dist/logs. Every step caches its result, so an interrupted build continues.
set -euo pipefail
. "$(dirname "$(readlink -f "$0")")/lib.sh"
. tools/deps/plan.sh
. tools/deps/go-caches.sh
PATH=$PWD/node_modules/.bin:$PATH

case "${1:-}" in
  "") packages=$(node tools/deb/packages.ts core feature) ;;
  --lab) packages=$(node tools/deb/packages.ts core && for feature in "${@:2}"; do echo "cluster-os-$feature"; done) ;;
  *) echo "usage: build.sh [--lab [FEATURE...]]" >&2 && exit 2 ;;
esac
has_package() { grep -qx "$1" <<<"$packages"; }
part=(node tools/deb/build-part.ts)

# These two only save time. The step that needs a module, or the lab, tries again and reports a failure.
download_modules() { for name in helm coredns addons nvidia-toolkit wireguard-go; do go -C "tools/$name" mod download || true; done; }
build_mirror() { node --conditions=@cluster-os/source tools/lab-mirror/build.ts || true; }

# One Go program at a time, because each reuses the libraries that those before it have compiled.
plan kube "" Kubernetes compile tools/kube/build.sh
plan helm kube Helm compile "${part[@]}" helm
plan coredns helm CoreDNS compile "${part[@]}" coredns
plan addons coredns "the Kubernetes add-ons" compile "${part[@]}" addons
plan nvidia-toolkit addons "NVIDIA's container toolkit" compile "${part[@]}" nvidia-toolkit
plan wireguard-go addons wireguard-go "${part[@]}" wireguard-go

# Only root can build a Debian tree. Another user can still get packages that are in the cache.
if [ "$(id -u)" = 0 ]; then plan root-tree "" "the nodes' Debian tree" tools/root-tree/build.sh; fi
if [ ! -x "$(tools/kube/build.sh --path)" ]; then plan go-modules "" "the cache of Go modules" download_modules; fi
if [ "$(id -u)" = 0 ] && has_package cluster-os-jupyter; then plan jupyter "" "Jupyter's Python environment" "${part[@]}" jupyter; fi
plan traefik "" "Traefik and its licenses" "${part[@]}" traefik
plan node "" "the Node.js runtime and its addon" "${part[@]}" node

for package in $packages; do
  case $package in
    cluster-os) after="root-tree node nvidia-toolkit traefik wireguard-go" ;;
    cluster-os-kubernetes | cluster-os-k3s) after="root-tree coredns" ;;
    cluster-os-jupyter) after="jupyter node helm" ;;
    *) after= ;;
  esac
  plan "$package" "$after" "the package $package" node tools/deb/build.ts "$package"
done
if [ "${1:-}" = --lab ] && has_package cluster-os-environments; then plan lab-mirror "" "the lab's conda mirror" build_mirror; fi

use_go_caches
run_plan
remove_go_caches
for package in $packages; do tail -n 1 "$logs/$package.log"; done
