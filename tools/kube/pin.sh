#!/bin/bash
# pin.sh KUBERNETES ETCD: writes the Go module files that build these versions, for example `pin.sh v1.37.3 v3.7.5`.
# The default minor version is in go.mod, and every other one in go-vX.Y.mod.
set -euo pipefail

cd "$(dirname "$(readlink -f "$0")")"
export GOTOOLCHAIN=local

if ! [[ $# -eq 2 && $1 =~ ^v1\.[0-9]+\.[0-9]+$ && $2 =~ ^v3\.[0-9]+\.[0-9]+$ ]]; then
  echo "usage: pin.sh KUBERNETES ETCD, for example: pin.sh v1.37.3 v3.7.5" >&2
  exit 2
fi
kubernetes=$1 etcd=$2
modules=go-${kubernetes%.*}
if grep -qF "k8s.io/kubernetes ${kubernetes%.*}." go.mod; then modules=go; fi

draft=$(mktemp -d)
trap 'rm -rf "$draft"' EXIT
upstream=$(cd "$draft" && go list -m -f '{{.GoMod}}' "k8s.io/kubernetes@$kubernetes")
{
  echo "module cluster-os.dev/tools/kube"
  grep '^go ' go.mod
  grep '^godebug ' "$upstream"
  echo "require ("
  echo "k8s.io/kubernetes $kubernetes"
  printf 'go.etcd.io/etcd/%s/v3 %s\n' etcdutl "$etcd" server "$etcd"
  echo ")"
  # Kubernetes replaces its libraries with directories of its own repository. They are published as v0.MINOR.PATCH.
  echo "replace ("
  sed -n "s|^\t\(k8s.io/[a-z-]*\) => ./staging/.*|\1 => \1 v0.${kubernetes#v1.}|p" "$upstream"
  echo ")"
} >"$draft/go.mod"
go mod tidy -modfile="$draft/go.mod"
cp "$draft/go.mod" "$modules.mod"
cp "$draft/go.sum" "$modules.sum"
echo "tools/kube/$modules.mod"
