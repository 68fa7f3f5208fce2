#!/bin/bash
# live.sh LEVEL OUT: creates the directory OUT with the /live files of the stick and the ISO. LEVEL is the zstd level.
set -euo pipefail
. "$(dirname "$(readlink -f "$0")")/lib.sh"
level=$1 out=$2

mount_tree
mkdir "$out"
cp "$tree/boot/vmlinuz-$(kernel_version)" "$out/vmlinuz"
cp "$tree/boot/initrd.img-$(kernel_version)" "$out/initrd.img"

squashfs="$out/filesystem.squashfs"
tool mksquashfs "$tree" "$squashfs" -noappend -no-progress -comp zstd -Xcompression-level "$level" -b 256K
printf '{ "version": 1, "sha256": "%s", "bytes": %d, "unpackedBytes": %d }\n' \
  "$(openssl dgst -sha256 -r "$squashfs" | cut -d ' ' -f 1)" "$(stat --format=%s "$squashfs")" \
  "$(du --summarize --block-size=1 "$tree" | cut -f 1)" >"$out/filesystem.json"

# live-boot reads its scripts in the order of their names, so this one overrides the others.
script=usr/lib/live/boot/9999-find-medium.sh
install -m 755 "$recipe/boot/find-medium.sh" "$tree/$script"
echo "$script" | in_tree cpio --create --format=newc --quiet >"$out/find-medium.cpio"
