#!/bin/sh
# build.sh OUT: builds the wireguard-go pinned in go.mod as one static binary, for GOARCH. It prints errors only.
set -eu
out=$(realpath -m "${1:?usage: build.sh OUT}")
cd "$(dirname "$(readlink -f "$0")")"
command -v go >/dev/null || {
  echo "tools/wireguard-go/build.sh: needs the Go toolchain named in go.mod; install it, or put its bin directory into PATH" >&2
  exit 1
}
export CGO_ENABLED=0 GOTOOLCHAIN=local GOFLAGS=
module=golang.zx2c4.com/wireguard
mkdir -p "$(dirname "$out")"
# Build beside the result and rename, so that a killed or concurrent build leaves no partial binary.
draft=$(mktemp "$out.XXXXXX")
changed=$(mktemp -d)
trap 'rm -rf "$draft" "$changed"' EXIT

# wireguard-go drops the zone of a link-local destination, so the kernel uses the first interface with such addresses. Peers on a
# second NIC are then unreachable. After the wired interface has gone down and up, all peers are, because the mesh interface is then
# the first. This patch adds one line that keeps the zone where the destination address is built.
go mod download "$module"
cp -r --no-preserve=mode "$(go list -m -f '{{.Dir}}' "$module")" "$changed/source"
cp go.mod go.sum "$changed"
sed -i 's/^\tua\.Port = .*/&\n\tua.Zone = endpoint.DstIP().Zone()/' "$changed/source/conn/bind_std.go"
grep -q 'ua\.Zone = ' "$changed/source/conn/bind_std.go" || {
  echo "tools/wireguard-go/build.sh: this wireguard-go builds destination addresses differently; update the patch of conn/bind_std.go" >&2
  exit 1
}
cd "$changed"
go mod edit -replace "$module=./source"
go build -mod=readonly -trimpath -buildvcs=false -gcflags=all=-dwarf=false -ldflags '-s -w' -o "$draft" "$module"
chmod 0755 "$draft"
mv -f "$draft" "$out"
