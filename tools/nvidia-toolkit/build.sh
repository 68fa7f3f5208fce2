#!/bin/sh
# build.sh OUT: builds NVIDIA's nvidia-ctk, nvidia-cdi-hook and nvidia-device-plugin, which Debian does not package, into
# the directory OUT, for GOARCH. go.mod pins the versions. They link CC's C library, which must not be newer than Debian 13's.
set -eu
out=$(realpath -m "${1:?usage: build.sh OUT}")
cd "$(dirname "$0")"
module=github.com/NVIDIA/nvidia-container-toolkit
version=$(go list -mod=readonly -m -f '{{.Version}}' "$module")
plugin=github.com/NVIDIA/k8s-device-plugin
plugin_version=$(go list -mod=readonly -m -f '{{.Version}}' "$plugin")
# The driver's functions are resolved when the program has loaded the driver's library.
linker=-Wl,--export-dynamic,--unresolved-symbols=ignore-in-object-files,-z,lazy
CGO_ENABLED=1 exec go build -mod=readonly -trimpath -buildvcs=false -gcflags=all=-dwarf=false \
  -ldflags "-s -w -extldflags=$linker -X $module/internal/info.version=${version#v} -X $plugin/internal/info.version=${plugin_version#v}" \
  -o "$out/" "$module/cmd/nvidia-ctk" "$module/cmd/nvidia-cdi-hook" "$plugin/cmd/nvidia-device-plugin"
