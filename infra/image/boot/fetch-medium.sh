#!/bin/sh
# Replaces live-boot's search for its medium, in the initramfs of a network boot: downloads the system image into memory.
# live-boot's own fetch= has no memory check, no retry and no timeout, and ends in a root shell when it fails.
# shellcheck disable=SC2154

# The memory that the installer needs besides the image.
INSTALLER_MIB=640

# live-boot's log reaches only the last console, and standard output is the result of find_livefs.
show_message() {
  for terminal in /dev/tty1 /dev/ttyS0; do printf '%s\n' "$@" 2>/dev/null >"$terminal" || true; done
}

# A restart would boot from the network again, so the PC powers off.
give_up() {
  show_message "Installation stopped: $1" "$2" "No disk was changed. This PC powers off in 10 minutes."
  sleep 600
  poweroff -f
  exit 1
}

memory_mib() { awk -v field="$1:" '$1 == field { print int($2 / 1024) }' /proc/meminfo; }

# Configures the network card that the PC booted from. A USB adapter can take seconds to appear.
connect() {
  modprobe -q af_packet
  DEVICE=
  for _ in $(seq 30); do
    udevadm settle
    Device_from_bootif
    [ -z "$DEVICE" ] || break
    sleep 1
  done
  [ -n "$DEVICE" ] || give_up "Linux has no driver for the network card ${BOOTIF#01-}." "Use another network card, or the stick."
  # A switch can block a port for 50 seconds after its link comes up.
  ipconfig -t 120 -c dhcp -d "$DEVICE" >&2 ||
    give_up "$DEVICE got no address by DHCP." "Check the cable and that the router has free addresses, and restart this PC."
}

# download NAME: fetches one file of /live.
download() {
  for _ in 1 2 3; do
    wget -q -T 60 -O "$mountpoint/live/$1" "$server/live/$1" && return
    sleep 2
  done
  return 1
}

download_failed() {
  give_up "$server/live/$1 could not be downloaded." "Run \`cluster-os netboot status\` on that node, and restart this PC."
}

# check_memory BYTES
check_memory() {
  missing=$(($1 / 1048576 + INSTALLER_MIB - $(memory_mib MemAvailable)))
  [ "$missing" -gt 0 ] || return 0
  total=$(memory_mib MemTotal)
  give_up "this PC has $total MiB of memory, and a network installation needs $((total + missing)) MiB." \
    "Add memory, or install from the stick."
}

# download_image BYTES: shows a line for each new multiple of 10%.
download_image() {
  : >"$mountpoint/live/filesystem.squashfs"
  download filesystem.squashfs >&2 &
  job=$! shown='' running=true
  while $running; do
    kill -0 "$job" 2>/dev/null || running=false
    tenths=$(($(stat -c %s "$mountpoint/live/filesystem.squashfs") * 10 / $1))
    [ "$tenths" = "$shown" ] || show_message "Downloading the system image: $((tenths * 10))%"
    shown=$tenths
    ! $running || sleep 1
  done
  wait "$job" && [ "$shown" = 10 ]
}

find_livefs() {
  for argument in $LIVE_BOOT_CMDLINE; do
    case $argument in cluster-os.server=*) server=${argument#*=} ;; esac
  done
  show_message "Connecting to $server"
  connect
  mkdir -p "$mountpoint"
  mount -t tmpfs -o size=100%,mode=755 medium "$mountpoint"
  mkdir "$mountpoint/live"

  download filesystem.json || download_failed filesystem.json
  bytes=$(sed -n 's/.*"bytes": *\([1-9][0-9]*\).*/\1/p' "$mountpoint/live/filesystem.json")
  [ -n "$bytes" ] || download_failed filesystem.json
  check_memory "$bytes"
  # The installer verifies the checksum before it writes to a disk.
  download_image "$bytes" || download_failed filesystem.squashfs
  echo "$mountpoint"
}
