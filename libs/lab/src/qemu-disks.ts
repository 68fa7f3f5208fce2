/** The kinds of disk that real PCs have, as QEMU devices. */

export interface PcDisk {
  /**
   * Both firmwares boot `ahci`. Only UEFI boots `nvme-4k`, which has logical sectors of 4 KiB. Only the BIOS boots `sd`, whose
   * size must be a power of two. An SD card uses the drivers of an eMMC chip, which QEMU 10.0 does not offer on a PC.
   */
  readonly kind: "ahci" | "nvme-4k" | "sd";
  /** A raw image. */
  readonly file: string;
}

/** The serial number that QEMU gives every SD card. */
export const SD_SERIAL = "0xdeadbeef";

/** QEMU erases an SD card by writing every sector, so the discard of mkfs would take 20 minutes. */
const NO_DISCARD = 'KERNEL=="mmcblk0", ATTR{queue/discard_max_bytes}="0"\n';

/** The last of the six ports of the machine's own AHCI controller. */
const CDROM_PORT = 5;

/** The disks get the serial numbers disk-1, disk-2 and so on, and that order in the firmware. */
export function diskArguments(disks: readonly PcDisk[]): readonly string[] {
  return disks.flatMap(({ kind, file }, index) => {
    const id = `disk-${index + 1}`;
    const named = `drive=${id},serial=${id},bootindex=${index + 1}`;
    const devices = {
      ahci: [`ide-hd,bus=ide.${index},${named}`],
      "nvme-4k": [`nvme,${named},logical_block_size=4096,physical_block_size=4096`],
      sd: ["sdhci-pci", `sd-card,drive=${id}`],
    }[kind];
    // QEMU waits for each sector of an SD card, and its thread pool makes that several times slower.
    const aio = kind === "sd" ? "io_uring" : "threads";
    return [
      ...["-drive", `id=${id},if=none,file=${file},format=raw,cache=unsafe,discard=unmap,aio=${aio}`],
      ...devices.flatMap((device) => ["-device", device]),
      ...(kind === "sd" ? udevRuleArguments(NO_DISCARD) : []),
    ];
  });
}

/** Passes a rule as a systemd credential, which leaves the image unchanged. */
function udevRuleArguments(rule: string): readonly string[] {
  return ["-smbios", `type=11,value=io.systemd.credential.binary:udev.rules.90-emulated=${btoa(rule)}`];
}

export function cdromArguments(image: string): readonly string[] {
  return [
    ...["-drive", `id=cdrom,if=none,media=cdrom,file=${image},format=raw,readonly=on`],
    ...["-device", `ide-cd,bus=ide.${CDROM_PORT},drive=cdrom,bootindex=0`],
  ];
}
