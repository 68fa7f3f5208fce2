#!/bin/bash
# go.sh: makes sure that `go` is new enough to build Kubernetes and CoreDNS. If the one in PATH is not, the toolchain pinned in
# go/go.mod is downloaded into the cache and linked as node_modules/.bin/go, where make and npx find it.
set -euo pipefail
. "$(dirname "$(readlink -f "$0")")/lib.sh"

# The highest `go` line among our modules.
wanted=go$(sed -n 's/^go \([0-9.]*\)$/\1/p' tools/*/go*.mod | sort --version-sort | tail -n 1)
pinned=$(sed -n 's|^require golang.org/toolchain v0.0.1-||p' tools/deps/go/go.mod)
cache="${CLUSTER_OS_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/cluster-os}/go"
link=node_modules/.bin/go

is_new_enough() {
  local found
  found=$(GOTOOLCHAIN=local "$1" env GOVERSION 2>/dev/null) || return 1
  printf '%s\n' "$wanted" "$found" | sort --version-sort --check=quiet
}

# download GO: any Go can fetch a newer one as a module. It uses the configured module proxy and verifies go.sum.
download() (
  mkdir -p "$cache" || exit
  draft=$(mktemp -d "$cache/draft.XXXXXX") || exit
  trap 'rm -rf "$draft"' EXIT
  cp tools/deps/go/go.mod tools/deps/go/go.sum "$draft" && cd "$draft" || exit
  GOTOOLCHAIN=local GOFLAGS=-modcacherw GOMODCACHE="$draft/modules" "$1" mod download -x golang.org/toolchain || exit
  root="$draft/modules/golang.org/toolchain@v0.0.1-$pinned"
  # A module has no executable files and no nested go.mod, so both are restored here.
  chmod -R a+x "$root/bin" "$root/pkg/tool" || exit
  find "$root" -name _go.mod -execdir cp _go.mod go.mod ';' || exit
  mv -T "$root" "$cache/$pinned" || [ -x "$cache/$pinned/bin/go" ]
)

use() {
  mkdir -p "$(dirname "$link")"
  ln -sfn "$1" "$link"
  exit 0
}

if is_new_enough go; then exit 0; fi
rm -f "$link"
hash -r
for go in "$cache/$pinned/bin/go" "${GOROOT:-/usr/local/go}/bin/go"; do
  if is_new_enough "$go"; then use "$go"; fi
done

command -v go >/dev/null || install_packages apt-go "Installing Debian's Go" ca-certificates golang-go
step go "Downloading ${pinned%.linux-*}" download "$(command -v go)"
if ! is_new_enough "$cache/$pinned/bin/go"; then
  echo "$cache/$pinned/bin/go does not run or is older than $wanted. Update tools/deps/go/go.mod, or put a newer Go into PATH." >&2
  exit 1
fi
use "$cache/$pinned/bin/go"
