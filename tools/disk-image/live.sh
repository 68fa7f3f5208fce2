#!/bin/bash
# live.sh LEVEL OUT: creates the directory OUT with the /live files of the stick, the ISO and network boot. LEVEL is the zstd level.
set -euo pipefail
. "$(dirname "$(readlink -f "$0")")/lib.sh"
level=$1 out=$2

mount_tree
mkdir "$out"
cp "$tree/boot/vmlinuz-$(kernel_version)" "$out/vmlinuz"
cp "$tree/boot/initrd.img-$(kernel_version)" "$out/initrd.img"

squashfs="$out/filesystem.squashfs"
tool mksquashfs "$tree" "$squashfs" -noappend -no-progress -comp zstd -Xcompression-level "$level" -b 256K
printf '{ "version": 1, "sha256": "%s", "bytes": %d, "unpackedBytes": %d, "release": "%s" }\n' \
  "$(openssl dgst -sha256 -r "$squashfs" | cut -d ' ' -f 1)" "$(stat --format=%s "$squashfs")" \
  "$(du --summarize --block-size=1 "$tree" | cut -f 1)" "$(cat "$tree/usr/lib/cluster-os/version")" >"$out/filesystem.json"

# live-boot reads its scripts in the order of their names, so these override the others. A boot loads one of the two.
for name in find-medium fetch-medium; do
  script=usr/lib/live/boot/9999-$name.sh
  install -m 755 "$recipe/boot/$name.sh" "$tree/$script"
  echo "$script" | in_tree cpio --create --format=newc --quiet >"$out/$name.cpio"
done
install -m 644 "$recipe/boot/boot.ipxe" "$out/"
