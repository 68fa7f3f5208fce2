#!/bin/sh
# Imports the container images of the Cluster-OS packages into containerd, which a node would otherwise do at its first boot.
# Run it as root inside the image while containerd is stopped. /var/lib/containerd must not be on an overlay file system.
set -eu
config=/run/containerd.toml
socket=/run/containerd/containerd.sock
printf 'version = 2\ndisabled_plugins = ["io.containerd.grpc.v1.cri"]\n' >"$config"
containerd --config "$config" --address "$socket" --log-level error &
containerd=$!
tries=0
until ctr --address "$socket" version >/dev/null 2>&1; do
  kill -0 "$containerd"
  tries=$((tries + 1))
  if [ "$tries" -gt 300 ]; then
    echo "containerd did not respond" >&2
    exit 1
  fi
  sleep 0.1
done
for directory in images pod-images; do
  /usr/lib/cluster-os/libexec/import-images "/usr/lib/cluster-os/$directory"
done
kill "$containerd"
wait "$containerd" || true
