# Functions shared by the scripts in this directory. Source it. Each script runs in its own mount namespace (see build.sh).
# shellcheck shell=bash
here=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")
recipe=$(readlink -f "$here/../../infra/image")
MIB=$((1024 * 1024))

# How each architecture boots. $efi is UEFI's name for it, and systemd-repart finds the root partition by $root_type.
. "$here/../architecture/lib.sh"
case $arch in
  amd64) efi=x64 efi_platform=x86_64-efi has_bios=true root_type=4F68BCE3-E8CD-4DB1-96E7-FBCAF984B709 ;;
  arm64) efi=aa64 efi_platform=arm64-efi has_bios=false root_type=B921B045-1DF0-41C3-AF44-4C6F280D3FAE ;;
esac

# tool COMMAND...: runs a program from the Debian 13 tree $TOOLS, with the host's files at their usual paths.
tool() {
  # shellcheck disable=SC2016
  MTOOLS_SKIP_CHECK=1 MKE2FS_CONFIG="$TOOLS/etc/mke2fs.conf" PATH=/usr/sbin:/usr/bin LC_ALL=C.UTF-8 \
    unshare --mount sh -ec 'mount --bind "$1/etc/ld.so.cache" /etc/ld.so.cache; mount --bind "$1/usr" /usr; shift; exec "$@"' \
    tool "$TOOLS" "$@"
}

# mount_tree [UPPER]: mounts the directories in $LAYERS (top first, separated by colons) at $tree, inside a new directory
# $work. Changes go to UPPER, or are discarded with $DRAFT.
mount_tree() {
  work=$(mktemp -d "$DRAFT/work.XXXXXX")
  tree="$work/tree"
  local upper=${1:-$work/upper}
  install -d -m 755 "$tree" "$upper" "$work/overlay"
  # Without redirects and metadata-only copies, UPPER can serve as a lower layer later.
  mount -t overlay overlay -o "lowerdir=$LAYERS,upperdir=$upper,workdir=$work/overlay,index=off,metacopy=off,redirect_dir=off" "$tree"
}

in_tree() { chroot "$tree" /usr/bin/env -i PATH=/usr/sbin:/usr/bin LC_ALL=C.UTF-8 ${QEMU_CPU:+"QEMU_CPU=$QEMU_CPU"} "$@"; }
kernel_version() { basename "$tree"/usr/lib/modules/*; }
size_in_mib() { du --summarize --total --apparent-size --block-size="$MIB" "$@" | tail -n 1 | cut -f 1; }

# A random FAT volume ID, as blkid prints it.
new_fat_uuid() { od -A n -N 4 -t x2 /dev/urandom | awk '{ print toupper($1 "-" $2) }'; }

# make_fat IMAGE START_MIB SIZE_MIB LABEL UUID DIRECTORY: creates a FAT32 file system with the contents of DIRECTORY in IMAGE.
make_fat() {
  # mkfs.vfat would choose the cluster size for the whole image, and too few clusters are not valid FAT32.
  local sectors_per_cluster=$(($3 < 300 ? 1 : 8))
  tool mkfs.vfat -F 32 -s "$sectors_per_cluster" -n "$4" -i "${5/-/}" -g 64/32 -h $(($2 * 2048)) --offset $(($2 * 2048)) "$1" $(($3 * 1024))
  tool mcopy -s -Q -i "$1@@$(($2 * MIB))" "$6"/* ::/
}

# copy_grub_files DIRECTORY: fills a /boot/grub with the modules for UEFI and, on x86, for BIOS.
copy_grub_files() {
  local platform platforms=("$efi_platform")
  if $has_bios; then platforms+=(i386-pc); fi
  for platform in "${platforms[@]}"; do
    install -D -m 644 -t "$1/$platform" "$tree/usr/lib/grub/$platform"/*.{mod,lst}
  done
  install -D -m 644 -t "$1/fonts" "$tree/usr/share/grub/unicode.pf2"
}

# copy_efi_loader DIRECTORY SEARCH: adds shim and the signed GRUB at the path that firmware boots without a boot entry.
# SEARCH is the arguments with which GRUB's search command finds the file system that has /boot/grub.
copy_efi_loader() {
  install -D -m 644 "$tree/usr/lib/shim/shim$efi.efi.signed" "$1/EFI/BOOT/BOOT${efi^^}.EFI"
  install -D -m 644 "$tree/usr/lib/shim/mm$efi.efi.signed" "$1/EFI/BOOT/mm$efi.efi"
  install -D -m 644 "$tree/usr/lib/grub/$efi_platform-signed/grub$efi.efi.signed" "$1/EFI/BOOT/grub$efi.efi"
  # This path is built into the signed GRUB.
  install -d "$1/EFI/debian"
  # shellcheck disable=SC2016
  printf '%s\n' "search --no-floppy --set=root $2" 'set prefix=($root)/boot/grub' 'configfile $prefix/grub.cfg' >"$1/EFI/debian/grub.cfg"
}

# write_installer_menu DIRECTORY DEVICE: writes the grub.cfg of a medium that Linux will know as DEVICE.
write_installer_menu() {
  sed "s|@MEDIUM@|$2|" "$recipe"/boot/{serial,installer}.cfg >"$1/grub.cfg"
  in_tree grub-script-check <"$1/grub.cfg"
}

# write_bytes FILE OFFSET COUNT NUMBER: stores NUMBER in little-endian order.
write_bytes() {
  local index
  for ((index = 0; index < $3; index++)); do printf '%b' "\\x$(printf %02x $((($4 >> 8 * index) & 255)))"; done |
    dd of="$1" bs=1 seek="$2" conv=notrunc status=none
}

# install_bios_loader IMAGE SECTOR PREFIX MODULE...: does what grub-bios-setup does, which needs a block device. GRUB's core
# goes to SECTOR and loads the rest from PREFIX. The offsets are those of GRUB's include/grub/i386/pc/boot.h.
install_bios_loader() {
  local image=$1 sector=$2 prefix=$3
  shift 3
  in_tree grub-mkimage --format=i386-pc --prefix="$prefix" biosdisk "$@" >"$work/core.img"
  dd if="$tree/usr/lib/grub/i386-pc/boot.img" of="$image" bs=440 count=1 conv=notrunc status=none
  dd if="$work/core.img" of="$image" bs=512 seek="$sector" conv=notrunc status=none
  write_bytes "$image" $((0x5c)) 8 "$sector"
  # Two NOPs enable the workaround for a BIOS that passes a wrong drive number.
  write_bytes "$image" $((0x66)) 2 $((0x9090))
  # The core's first sector ends with the position of its remaining sectors.
  write_bytes "$image" $((sector * 512 + 0x1f4)) 8 $((sector + 1))
}
