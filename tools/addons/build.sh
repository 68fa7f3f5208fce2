#!/bin/sh
# build.sh OUT: builds metrics-server and the NetworkPolicy controller as one static program, for GOARCH.
set -eu
out=$(realpath -m "${1:?usage: build.sh OUT}")
cd "$(dirname "$0")"
CGO_ENABLED=0 exec go build -mod=readonly -trimpath -buildvcs=false -gcflags=all=-dwarf=false -ldflags '-s -w' -o "$out" .
