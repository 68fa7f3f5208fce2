import type { MachineSize } from "./artifacts.ts";
import { cdromArguments, diskArguments, type PcDisk } from "./qemu-disks.ts";
import { EMULATED_CPU, EMULATOR, labMachineArguments, type LabMachine } from "./qemu.ts";

/** Each UEFI firmware and its initial variables. Those of `secure-boot` have Microsoft's keys, as in a PC from a shop. */
export const UEFI = {
  uefi: { code: "/usr/share/OVMF/OVMF_CODE_4M.fd", variables: "/usr/share/OVMF/OVMF_VARS_4M.fd" },
  "secure-boot": {
    code: "/usr/share/OVMF/OVMF_CODE_4M.secboot.fd",
    variables: "/usr/share/OVMF/OVMF_VARS_4M.ms.fd",
  },
  arm64: { code: "/usr/share/AAVMF/AAVMF_CODE.no-secboot.fd", variables: "/usr/share/AAVMF/AAVMF_VARS.fd" },
} as const;

/** `arm64` is an ARM64 PC with UEFI. The others are x86 PCs. */
export type Firmware = "bios" | keyof typeof UEFI;

/**
 * A PC boots with its own kernel arguments, so its CPU must make the kernel skip what only slows an emulator down. Linux knows that
 * Intel's model 54 does not speculate, and applies no mitigations.
 */
const PC_CPU = `${EMULATED_CPU},vendor=GenuineIntel,family=6,model=54,monitor=off`;

/**
 * Without pointer authentication, scalable vectors and 52-bit addresses, which are slow to emulate. Models such as neoverse-n1 lack
 * E0PD, so Linux would switch page tables at each system call, and QEMU would drop its address translations.
 */
const ARM64_CPU = "max,pauth=off,sve=off,sme=off,lpa2=off";

/** The QEMU device ID of the stick. */
export const STICK_DEVICE = "stick";

/** Where an emulator connects to the LAN. */
export interface LanPort {
  /** A command prefix that enters the port's network namespace. */
  readonly enter: readonly string[];
  readonly tap: string;
  readonly mac: string;
}

export interface Media {
  /** A raw image that is plugged in as a USB mass storage device. */
  readonly stick?: string;
  /** Which device the firmware tries first. Default: the disk. */
  readonly first?: "disk" | "stick" | "network";
  /** Disks that the PC has instead of its own virtio disk. */
  readonly disks?: readonly PcDisk[];
  /** An ISO image in a SATA drive, which the firmware tries before the disks. Do not combine it with `first`. */
  readonly cdrom?: string;
  /** A raw image for cloud-init. */
  readonly seed?: string;
  /** What the hardware clock shows at power-on. Default: the host's time. */
  readonly clock?: Date;
}

export interface Hardware extends Media {
  readonly name: string;
  readonly size: MachineSize;
  readonly port: LanPort;
  readonly labMachine?: LabMachine;
  /** A qcow2 image. */
  readonly disk: string;
  readonly firmware: Firmware;
  /** The file with the UEFI variables. A BIOS ignores it. */
  readonly variables?: string;
  readonly serialLog: string;
  readonly qmpSocket: string;
}

/** The QEMU command for a lab's VM, or for a PC that boots from its own firmware. */
export function qemuCommand(hardware: Hardware): readonly string[] {
  const { name, port, disk, disks, cdrom, labMachine, serialLog, qmpSocket, stick, first, seed, clock } =
    hardware;
  return [
    ...board(hardware),
    ...["-name", name, "-nodefaults", "-no-user-config"],
    ...cpuAndMemory(hardware),
    ...["-display", "none", "-qmp", `unix:${qmpSocket},server=on,wait=off`],
    ...["-chardev", `file,id=serial,path=${serialLog},append=on`, "-serial", "chardev:serial"],
    ...(disks === undefined ? virtioDisk(disk, name) : diskArguments(disks)),
    ...(cdrom === undefined ? [] : cdromArguments(cdrom)),
    ...["-netdev", `tap,id=lan,ifname=${port.tap},script=no,downscript=no`],
    ...["-device", nicDevice(hardware)],
    ...["-device", "virtio-rng-pci"],
    ...(labMachine === undefined ? ["-device", "qemu-xhci"] : labMachineArguments(name, labMachine)),
    ...(stick === undefined ? [] : usbStick(stick, first === "stick" ? 0 : (disks?.length ?? 1) + 1)),
    ...(seed === undefined ? [] : ["-drive", `if=virtio,file=${seed},format=raw,readonly=on`]),
    ...(clock === undefined ? [] : ["-rtc", `base=${clock.toISOString().slice(0, 19)}`]),
  ];
}

function cpuAndMemory({ firmware, size, labMachine }: Hardware): readonly string[] {
  const { accelerator, processors, threads, memoryMib } = size;
  // The emulator can show hyper-threads only on an Intel CPU. KVM on an AMD host needs topoext for them.
  const labCpu = threads === undefined ? EMULATED_CPU : `${EMULATED_CPU},vendor=GenuineIntel`;
  const pcCpu = firmware === "arm64" ? ARM64_CPU : PC_CPU;
  return [
    ...(accelerator === "kvm" && firmware !== "arm64"
      ? ["-accel", "kvm", "-cpu", threads === undefined ? "host" : "host,topoext=on"]
      : ["-accel", EMULATOR, "-cpu", labMachine === undefined ? pcCpu : labCpu]),
    ...[
      "-smp",
      `${processors}${threads === undefined ? "" : `,threads=${threads}`}`,
      "-m",
      String(memoryMib),
    ],
  ];
}

/** The emulator, its machine type, the display and the firmware. */
function board({ firmware, variables, first }: Hardware): readonly string[] {
  const x86 = (machine: string): string[] => ["qemu-system-x86_64", "-machine", machine, "-device", "VGA"];
  // With graphics=off, the BIOS copies the screen to the serial port, so the log shows why a network boot failed.
  if (firmware === "bios") return x86(first === "network" ? "q35,graphics=off" : "q35");
  const machine = {
    uefi: x86("q35"),
    "secure-boot": [...x86("q35,smm=on"), "-global", "driver=cfi.pflash01,property=secure,value=on"],
    arm64: ["qemu-system-aarch64", "-machine", "virt,gic-version=3", "-device", "ramfb"],
  }[firmware];
  return [
    ...machine,
    ...["-drive", `if=pflash,unit=0,file=${UEFI[firmware].code},format=raw,readonly=on`],
    ...["-drive", `if=pflash,unit=1,file=${variables},format=raw`],
  ];
}

/** A BIOS needs the NIC's boot ROM. UEFI uses its own PXE client if the NIC has no ROM. */
function nicDevice({ firmware, first, port }: Hardware): string {
  const nic = `virtio-net-pci,netdev=lan,mac=${port.mac}`;
  if (first !== "network") return `${nic},romfile=`;
  return `${nic},bootindex=0${firmware === "bios" ? "" : ",romfile="}`;
}

function virtioDisk(image: string, name: string): readonly string[] {
  return [
    ...[
      "-drive",
      `id=disk,if=none,file=${image},format=qcow2,cache=unsafe,discard=unmap,detect-zeroes=unmap`,
    ],
    ...["-device", `virtio-blk-pci,drive=disk,serial=disk-${name},bootindex=1`],
  ];
}

function usbStick(image: string, bootIndex: number): readonly string[] {
  return [
    ...["-drive", `id=usb,if=none,file=${image},format=raw,cache=unsafe`],
    ...["-device", `usb-storage,id=${STICK_DEVICE},drive=usb,removable=on,bootindex=${bootIndex}`],
  ];
}
