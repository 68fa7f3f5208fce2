#!/bin/bash
# disk.sh OUT: writes the raw disk image of a node: a GPT with a BIOS boot partition (on x86), an EFI partition and the root
# file system.
set -euo pipefail
. "$(dirname "$(readlink -f "$0")")/lib.sh"
out=$1

mount_tree
root_uuid=$(cat /proc/sys/kernel/random/uuid) efi_uuid=$(new_fat_uuid)
cat >"$tree/etc/fstab" <<END
UUID=$root_uuid / ext4 defaults,noatime,errors=remount-ro,x-systemd.growfs 0 1
UUID=$efi_uuid /boot/efi vfat umask=0077,nofail 0 2
END
# At each boot, systemd-repart grows the root partition into the free space behind it.
mkdir -p "$tree/etc/repart.d" "$tree/boot/efi"
printf '[Partition]\nType=root\n' >"$tree/etc/repart.d/50-root.conf"
# enable_cloud makes the package grub-cloud-ARCH update the boot loaders when GRUB is upgraded.
touch "$tree/boot/cluster-os-installed" "$tree/etc/grub.d/enable_cloud"

# shellcheck disable=SC2016
arguments=$(in_tree sh -c 'for file in /etc/default/grub /etc/default/grub.d/*.cfg; do [ ! -e "$file" ] || . "$file"; done
  echo $GRUB_CMDLINE_LINUX $GRUB_CMDLINE_LINUX_DEFAULT')
copy_grub_files "$tree/boot/grub"
menu=("$recipe/boot/disk.cfg")
# Only PCs have a serial port at a fixed address.
if $has_bios; then menu=("$recipe/boot/serial.cfg" "${menu[@]}"); fi
sed -e "s|@UUID@|$root_uuid|g" -e "s|@KERNEL@|$(kernel_version)|g" -e "s|@ARGUMENTS@|$arguments|" \
  "${menu[@]}" >"$tree/boot/grub/grub.cfg"
in_tree grub-script-check /boot/grub/grub.cfg
copy_efi_loader "$work/efi" "--fs-uuid $root_uuid"

efi_mib=512
root_start=$((2 + efi_mib))
root_mib=$(($(size_in_mib "$tree") * 5 / 4 + 512))
# The last MiB is for the backup GPT.
truncate --size=$((root_start + root_mib + 1))M "$out"
bios_partition=
if $has_bios; then bios_partition='start=1MiB, size=1MiB, type=21686148-6449-6E6F-744E-656564454649, name=bios-boot'; fi
tool sfdisk --no-reread --no-tell-kernel "$out" <<END
label: gpt
$bios_partition
start=2MiB, size=${efi_mib}MiB, type=C12A7328-F81F-11D2-BA4B-00A0C93EC93B, name=efi
start=${root_start}MiB, size=${root_mib}MiB, type=$root_type, name=cluster-os-root
END
make_fat "$out" 2 "$efi_mib" EFI "$efi_uuid" "$work/efi"
# The journal does not grow with the file system, so it is sized for a real disk.
tool mkfs.ext4 -F -L cluster-os -U "$root_uuid" -J size=128 -E "offset=$((root_start * MIB)),nodiscard,assume_storage_prezeroed=1" \
  -d "$tree" "$out" "${root_mib}M"
if $has_bios; then install_bios_loader "$out" 2048 '(,gpt3)/boot/grub' part_gpt ext2; fi
