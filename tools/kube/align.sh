#!/bin/bash
# align.sh: gives the other Go programs that use Kubernetes' libraries the module versions of go.mod, unless they need newer ones.
# Go then compiles those libraries once instead of four times.
set -euo pipefail
kube=$(dirname "$(readlink -f "$0")")
export GOTOOLCHAIN=local

# v0.0.0 stands for a library of Kubernetes, which has the version of client-go.
libraries=$(awk '$1 == "k8s.io/client-go" && $2 != "=>" { print $2 }' "$kube/go.mod")
mapfile -t requirements < <(awk -v libraries="$libraries" \
  '/^\t/ && $2 ~ /^v[0-9]/ && $1 != "k8s.io/kubernetes" { print "-require=" $1 "@" ($2 == "v0.0.0" ? libraries : $2) }' "$kube/go.mod")

for program in addons coredns helm; do
  go -C "$kube/../$program" mod edit "${requirements[@]}"
  go -C "$kube/../$program" mod tidy
done
