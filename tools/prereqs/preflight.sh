#!/bin/bash
# preflight.sh TARGET...: fails if this host cannot run these make targets, before anything is installed or compiled. It prints
# nothing on a suitable host. NODES, FEATURES and STORAGE_SIZES describe the lab of the target "cluster".
set -euo pipefail
. "$(dirname "$(readlink -f "$0")")/lib.sh"
. tools/prereqs/host.sh
exec >&2
SMOKE_NODES=4
quiet=true
targets=$*

if [ "${CHECK_HOST:-}" = no ]; then exit; fi

has_target() { [[ " $targets " =~ \ ($1)\  ]]; }

stop_if_missing() {
  if [ "$problems" = 0 ]; then return; fi
  echo "This host cannot run \"make $targets\". See docs/install-tools.md. To try anyway, add CHECK_HOST=no."
  exit 1
}

check_system
stop_if_missing

check_toolchain
if has_target 'cluster|test[^ ]*|image|usb'; then check "root" 'use sudo or "su -"' test "$(id -u)" = 0; fi
if has_target 'cluster|test[^ ]*'; then check_kernel; fi
if has_target 'image|usb'; then note_image_space; fi
if has_target test; then
  check_capacity "$SMOKE_NODES"
elif has_target cluster; then
  [[ ${NODES:=3} =~ ^[1-9][0-9]{0,3}$ ]] || { echo "NODES must be a number of nodes, such as 3, not \"$NODES\"." && exit 2; }
  check_capacity "$NODES" "${FEATURES:-all}" "${STORAGE_SIZES:-}"
elif [ "$targets" != deps ]; then
  check_capacity 0
fi
stop_if_missing
