#!/bin/sh
# interrupted-import.sh TREE IMPORT-IMAGES: interrupts an import into the containerd of the Debian in TREE, empties the
# unpacked file as a power cut can, and imports again in "another boot". Prints the output of each later import, and the file.
set -eu
case "${STAGE:-}" in
  "") exec env STAGE=mount unshare --mount --net --pid --fork --kill-child "$0" "$@" ;;
  mount)
    for directory in run tmp opt var/lib; do mount -t tmpfs tmpfs "$1/$directory"; done
    mount --rbind /dev "$1/dev"
    mount -t proc proc "$1/proc"
    cp "$0" "$1/tmp/test"
    cp "$2" "$1/tmp/import-images"
    exec env STAGE=run PATH=/usr/sbin:/usr/bin TMPDIR=/tmp chroot "$1" /tmp/test
    ;;
esac
cd /tmp
mkdir -p layer layout/blobs/sha256 images cut

# Stores a file as a blob, and prints the fields of its descriptor.
blob() {
  digest=$(sha256sum "$1" | cut -d ' ' -f 1)
  cp "$1" "layout/blobs/sha256/$digest"
  printf '"mediaType":"application/vnd.oci.image.%s","digest":"sha256:%s","size":%s' "$2" "$digest" "$(stat -c %s "$1")"
}
echo intact >layer/program
tar -cf layer.tar -C layer program
printf '{"architecture":"amd64","os":"linux","rootfs":{"type":"layers","diff_ids":["sha256:%s"]}}' \
  "$(sha256sum layer.tar | cut -d ' ' -f 1)" >config
printf '{"schemaVersion":2,"config":{%s},"layers":[{%s}]}' "$(blob config config.v1+json)" "$(blob layer.tar layer.v1.tar)" >manifest
printf '{"schemaVersion":2,"manifests":[{%s,"annotations":{"io.containerd.image.name":"registry.local/test:1"}}]}' \
  "$(blob manifest manifest.v1+json)" >layout/index.json
echo '{"imageLayoutVersion":"1.0.0"}' >layout/oci-layout
tar -cf images/test.tar -C layout index.json oci-layout blobs

printf 'version = 2\ndisabled_plugins = ["io.containerd.grpc.v1.cri"]\n' >containerd.toml
containerd --config containerd.toml >containerd.log 2>&1 &
until ctr version >/dev/null 2>&1; do kill -0 $! && sleep 0.1; done

printf '#!/bin/sh\n[ "$1" != --file-system ]\n' >cut/sync
chmod +x cut/sync
PATH=/tmp/cut:$PATH ./import-images /tmp/images >/dev/null || true
# Other references to the layer on a node: the CRI plugin's name for the image, and the lease of an import that was killed.
ctr -n k8s.io images tag registry.local/test:1 "sha256:$(sha256sum config | cut -d ' ' -f 1)" >/dev/null
ctr -n k8s.io leases create --id killed >/dev/null
ctr -n k8s.io leases create --id pod --expires 0 >/dev/null
snapshots=/var/lib/containerd/io.containerd.snapshotter.v1.overlayfs/snapshots
truncate --size 0 "$snapshots"/*/fs/program
echo another-boot >boot_id
mount --bind boot_id /proc/sys/kernel/random/boot_id

./import-images /tmp/images
./import-images /tmp/images
cat "$snapshots"/*/fs/program
echo "leases: $(ctr -n k8s.io leases list --quiet)"
