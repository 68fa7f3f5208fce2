#!/bin/bash
# build.sh [--minor vX.Y] [--path | OUT]: builds upstream Kubernetes and etcd as one binary (cmd/hyperkube), and prints
# its path. The result is cached by a hash of its inputs. With OUT, it is also copied there. With --path, only the path is
# printed, whether it is built or not. With --minor, it builds the version that go-vX.Y.mod pins instead of the nodes'
# default, for upgrade tests.
set -euo pipefail

cd "$(dirname "$(readlink -f "$0")")"
. ../architecture/lib.sh

fail() {
  echo "tools/kube/build.sh: $*" >&2
  exit 1
}

out=
path_only=
usage="usage: build.sh [--minor vX.Y] [--path | OUT]"
modules=go
if [ "${1:-}" = --minor ]; then
  [ $# -ge 2 ] || fail "$usage"
  modules=go-$2
  [ -e "$modules.mod" ] || fail "there is no $modules.mod; write it, with the versions of that Kubernetes' own go.mod"
  shift 2
fi
case "${1:-}" in
  --path) path_only=yes ;;
  -*) fail "$usage" ;;
  *) out=${1:-} ;;
esac
[ $# -le 1 ] || fail "$usage"
version=$(sed -n 's|^\tk8s.io/kubernetes \(v[0-9.]*\)$|\1|p' "$modules.mod")
IFS=. read -r major minor _ <<<"${version#v}"
[ -n "$minor" ] || fail "$modules.mod does not pin a version of k8s.io/kubernetes"

cache="${CLUSTER_OS_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/cluster-os}/kube$arch_suffix"
key=$(cat "$modules.mod" "$modules.sum" cmd/hyperkube/main.go build.sh | sha256sum | cut -d ' ' -f 1)
built="$cache/$key/hyperkube"

deliver() {
  if [ -n "$out" ]; then
    mkdir -p "$(dirname "$out")"
    install -m 0755 "$built" "$out.new"
    mv -f "$out.new" "$out"
  fi
  echo "$built"
  exit 0
}

if [ -n "$path_only" ] || [ -x "$built" ]; then deliver; fi

command -v go >/dev/null || fail "needs the Go toolchain named in go.mod; install it, or put its bin directory into PATH"
# The result is run once, as a check.
enable_emulation
mkdir -p "$cache"
# One build at a time: two would each need some gigabytes of memory, and the second finds the first one's result.
exec 9>"$cache/.lock"
flock 9
if [ -x "$built" ]; then deliver; fi

# With the lock held, any draft is what a killed build left.
rm -rf --one-file-system "$cache"/draft.*
draft=$(mktemp -d "$cache/draft.XXXXXX")
trap 'rm -rf --one-file-system "$draft"' EXIT

# What kubectl version and the API server's /version report. The commit is zeros and the date fixed, because they would
# otherwise differ between builds, and the source is upstream's, unchanged, from the module proxy.
flags="-s -w"
for package in k8s.io/component-base/version k8s.io/client-go/pkg/version; do
  flags+=" -X $package.gitVersion=$version -X $package.gitMajor=$major -X $package.gitMinor=$minor"
  flags+=" -X $package.gitTreeState=clean -X $package.gitCommit=0000000000000000000000000000000000000000"
  flags+=" -X $package.buildDate=2026-01-01T00:00:00Z"
done

echo "building Kubernetes $version (some minutes the first time) ..." >&2
# The linker would drop the debug information. The other Go programs have the same options, so that they share compiled packages.
CGO_ENABLED=0 GOARCH=$arch_go GOTOOLCHAIN=local GOFLAGS=-buildvcs=false nice go build -modfile="$modules.mod" -mod=readonly -trimpath \
  -gcflags=all=-dwarf=false -ldflags "$flags" -o "$draft/hyperkube" ./cmd/hyperkube >&2 ||
  fail "go build failed (see above); if modules could not be fetched, check GOPROXY and the network"
reported=$("$draft/hyperkube" kubelet --version)
[ "$reported" = "Kubernetes $version" ] || fail "the result reports '$reported' instead of 'Kubernetes $version'"
chmod 0755 "$draft"
mv -T "$draft" "$cache/$key"
trap - EXIT
deliver
