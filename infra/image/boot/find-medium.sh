#!/bin/sh
# Replaces live-boot's search for its medium, in the initramfs of the stick and the ISO. The original mounts every disk until
# the stick appears, and even a read-only mount writes to a file system whose journal needs recovery.
find_livefs() {
  [ -b "$LIVE_MEDIA" ] && check_dev null "$LIVE_MEDIA" skip_uuid_check
}
