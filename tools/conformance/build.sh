#!/bin/bash
# build.sh OUT: builds Kubernetes' e2e suite, its runner ginkgo and its test program agnhost into the directory OUT, in the
# version of tools/kube/go.mod. Kubernetes' own go.mod selects the versions of the modules that only these need.
set -euo pipefail
out=$(realpath -m "${1:?usage: build.sh OUT}")
kube=$(dirname "$(readlink -f "$0")")/../kube

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cp "$kube/go.mod" "$kube/go.sum" "$work"
cd "$work"

# With the options of tools/kube/build.sh, Go reuses the packages that it has compiled for the nodes, if GOCACHE has kept them.
export CGO_ENABLED=0 GOTOOLCHAIN=local GOFLAGS='-buildvcs=false -mod=mod -trimpath -gcflags=all=-dwarf=false'
nice go build -ldflags '-s -w' -o "$out/" github.com/onsi/ginkgo/v2/ginkgo k8s.io/kubernetes/test/images/agnhost
nice go test -c -vet=off -ldflags '-s -w' -o "$out/e2e.test" k8s.io/kubernetes/test/e2e
