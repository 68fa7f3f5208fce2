#!/bin/bash
# stick.sh LIVE CONFIG OUT: writes the image of the USB stick. It has an MBR, because a GPT written to a larger stick is invalid.
set -euo pipefail
. "$(dirname "$(readlink -f "$0")")/lib.sh"
live=$1 config=$2 out=$3

mount_tree
settings="$work/settings" boot="$work/boot" boot_uuid=$(new_fat_uuid)
install -D "$config" "$settings/cluster-os.yaml"
sed 's/$/\r/' "$recipe/stick/README.txt" >"$settings/README.txt"

mkdir -p "$boot/live"
mount --bind "$live" "$boot/live"
copy_grub_files "$boot/boot/grub"
write_installer_menu "$boot/boot/grub" "/dev/disk/by-uuid/$boot_uuid"
copy_efi_loader "$boot" "--fs-uuid $boot_uuid"

settings_mib=64
boot_start=$((1 + settings_mib))
boot_mib=$(($(size_in_mib "$boot") + 32))
truncate --size=$((boot_start + boot_mib))M "$out"
tool sfdisk --no-reread --no-tell-kernel "$out" <<END
label: dos
start=1MiB, size=${settings_mib}MiB, type=c
start=${boot_start}MiB, size=${boot_mib}MiB, type=ef, bootable
END
make_fat "$out" 1 "$settings_mib" CLUSTER-OS "$(new_fat_uuid)" "$settings"
make_fat "$out" "$boot_start" "$boot_mib" COS-BOOT "$boot_uuid" "$boot"
install_bios_loader "$out" 1 '(,msdos2)/boot/grub' part_msdos fat
