#!/bin/bash
# iso.sh LIVE CONFIG OUT: writes the installer ISO, which boots by BIOS and UEFI from an optical drive or a disk.
set -euo pipefail
. "$(dirname "$(readlink -f "$0")")/lib.sh"
live=$1 config=$2 out=$3
label=COS-ISO

mount_tree
root="$work/iso"
install -D "$config" "$root/cluster-os.yaml"
mkdir "$root/live"
mount --bind "$live" "$root/live"
copy_grub_files "$root/boot/grub"
write_installer_menu "$root/boot/grub" "/dev/disk/by-label/$label"
eltorito=boot/grub/i386-pc/eltorito.img
in_tree grub-mkimage --format=i386-pc-eltorito --prefix=/boot/grub biosdisk iso9660 >"$root/$eltorito"

# GRUB reads /EFI/debian from the ISO's file system on an optical drive, and from the EFI partition on a disk.
copy_efi_loader "$root" "--label $label"
tool mkfs.vfat -C -n COS-EFI "$work/efi.img" $((($(size_in_mib "$root/EFI") + 1) * 1024))
tool mcopy -s -Q -i "$work/efi.img" "$root/EFI" ::/

tool xorriso -as mkisofs -o "$out" -V "$label" -r -J -iso-level 3 -partition_offset 16 \
  --grub2-mbr "$tree/usr/lib/grub/i386-pc/boot_hybrid.img" -append_partition 2 0xef "$work/efi.img" \
  -c boot/boot.cat -b "$eltorito" -no-emul-boot -boot-load-size 4 -boot-info-table --grub2-boot-info \
  -eltorito-alt-boot -e --interval:appended_partition_2:all:: -no-emul-boot "$root"
