/** Creates the directory $1 with the installer's files, each of which is 4 KiB of the letter x. */
export const SMALL_INSTALLER = `rm -rf "$1"
install --directory "$1"
cd "$1"
for file in vmlinuz initrd.img fetch-medium.cpio boot.ipxe filesystem.squashfs; do
  head --bytes=4096 /dev/zero | tr --complement x x >"$file"
done
printf '{ "version": 1, "sha256": "%s", "bytes": 4096, "unpackedBytes": 1 }' \\
  "$(sha256sum <filesystem.squashfs | cut -d ' ' -f 1)" >filesystem.json
chmod 644 ./*`;
