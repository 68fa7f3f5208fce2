#!/bin/sh
# build.sh OUT: builds the helm pinned in go.mod as one static binary, from the upstream source. It prints errors only.
set -eu
out=$(realpath -m "${1:?usage: build.sh OUT}")
cd "$(dirname "$(readlink -f "$0")")"
command -v go >/dev/null || {
  echo "tools/helm/build.sh: needs the Go toolchain named in go.mod; install it, or put its bin folder into PATH" >&2
  exit 1
}
export CGO_ENABLED=0 GOTOOLCHAIN=local GOFLAGS=
go build -mod=readonly -trimpath -buildvcs=false -gcflags=all=-dwarf=false -o "$out" -ldflags "-s -w" helm.sh/helm/v4/cmd/helm
