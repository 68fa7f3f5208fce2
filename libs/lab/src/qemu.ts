import { hardwareAddress } from "./names.ts";

/** The tap device, in the machine's network namespace, behind the NIC that connects it to other machines. */
export const TAP = "tap0";

/** Returns a machine's SSH port in its network namespace: 2223 for m1. VNC ports start at 5900. */
export function sshPort(number: number): number {
  return 2222 + number;
}

export function vncPort(number: number): number {
  return 5899 + number;
}

/** The files in an image directory. */
export const IMAGE_FILES = { disk: "root.raw", kernel: "vmlinuz", initrd: "initrd.img" } as const;

/** The label of the root file system. */
export const ROOT_LABEL = "cluster-os";

const KERNEL_ARGUMENTS = [
  `root=LABEL=${ROOT_LABEL}`,
  "rw",
  "console=tty0",
  "console=ttyS0",
  // The LAN's link is eth0, as with the other drivers.
  "net.ifnames=0",
  // Emulated CPUs lack the vulnerabilities, and the mitigations cost many emulated instructions.
  "mitigations=off",
  // The emulated TSC is the host's, and is stable. By default the kernel prefers a timer that costs a VM exit on every clock
  // read, and Go programs read the clock constantly.
  "tsc=reliable",
  "clocksource=tsc",
  // A busy host can deschedule a virtual CPU for longer than these watchdogs tolerate.
  "nowatchdog",
  "rcupdate.rcu_cpu_stall_suppress=1",
];

/**
 * All CPU features that QEMU can emulate, which benefits OpenSSL and Go, except those that pay off only on real hardware: fast
 * bytewise string copies (ERMS, FSRM) and five-level page tables. This saves a tenth of kube-apiserver's startup time.
 * SMAP, protection keys and MPX are off too, because they make QEMU drop cached state.
 */
export const EMULATED_CPU = "max,erms=off,fsrm=off,la57=off,smap=off,pku=off,pks=off,mpx=off";

/**
 * The cache of translated code has nearly the largest size that QEMU allows, in MiB. A control-plane node needs more than 512, and
 * QEMU empties a full cache and translates everything again. Memory is only used as the cache fills.
 */
export const EMULATOR = "tcg,thread=multi,tb-size=2000";

/**
 * Runs an emulator in time slices of 20 ms, and keeps its timers from preempting other machines. When emulated CPUs outnumber the
 * host's cores, the default slices leave them little time between timer interrupts. Kernels before 6.12 ignore the length.
 */
export const LONG_TIME_SLICES: readonly string[] = ["chrt", "--batch", "--sched-runtime=20000000", "0"];

/** A lab's VM. Unlike a PC, it boots without a boot loader, and the host has its own way in. */
export interface LabMachine {
  readonly number: number;
  /** The directory with the kernel and the initrd. */
  readonly image: string;
  readonly journalDisk: string;
  readonly pidFile: string;
}

export function labMachineArguments(
  name: string,
  { number, image, journalDisk, pidFile }: LabMachine,
): readonly string[] {
  return [
    ...["-vnc", `127.0.0.1:${vncPort(number) - 5900}`, "-pidfile", pidFile],
    ...["-kernel", `${image}/${IMAGE_FILES.kernel}`, "-initrd", `${image}/${IMAGE_FILES.initrd}`],
    ...["-append", KERNEL_ARGUMENTS.join(" ")],
    ...["-drive", `file=${journalDisk},if=virtio,format=raw,cache=unsafe`],
    // Inbound SSH from the host only. There is no outbound access.
    ...["-netdev", `user,id=host,restrict=on,hostfwd=tcp:127.0.0.1:${sshPort(number)}-:22`],
    ...["-device", `virtio-net-pci,netdev=host,mac=${hardwareAddress(`${name} host`)}`],
  ];
}

/** Returns the MAC address of a VM's NIC. It differs from that of the machine's veth, which is a port on the same bridge. */
export function nicAddress(name: string): string {
  return hardwareAddress(`${name} card`);
}

/** A file that cloud-init writes at the first boot. */
export interface SeedFile {
  readonly path: string;
  readonly content: string;
  readonly mode: number;
}

/** Renders cloud-init's user data: the files, and root's authorized SSH key. JSON is valid YAML and avoids quoting problems. */
export function renderUserData(publicKey: string, files: readonly SeedFile[]): string {
  const data = {
    ssh_authorized_keys: [publicKey],
    write_files: files.map(({ path, content, mode }) => ({
      path,
      permissions: `0${mode.toString(8)}`,
      content,
    })),
  };
  return `#cloud-config\n${JSON.stringify(data, undefined, 2)}\n`;
}

/** Renders cloud-init's metadata. cloud-init runs once per instance ID. */
export function renderMetaData(name: string): string {
  return `${JSON.stringify({ "instance-id": name })}\n`;
}

/** Extracts a kernel panic and its cause from serial console output. Returns undefined if there is no panic. */
export function findPanic(output: string): string | undefined {
  const lines = output.split("\n").map((line) => line.replace(/\r$/, ""));
  const at = lines.findIndex((line) => /Kernel panic - not syncing|end Kernel panic/.test(line));
  if (at < 0) return undefined;
  // The cause is printed before the panic line. The lines after it only show what was running.
  const reasons = lines
    .slice(Math.max(0, at - 12), at)
    .filter((line) => /BUG:|Oops|RIP:|WARNING:|general protection/.test(line));
  return [...reasons, lines[at] ?? ""].map((line) => line.trim()).join(" | ");
}

/** Quotes `argv` so that a shell parses it into exactly these words. */
export function quoteForShell(argv: readonly string[]): string {
  return argv.map((word) => `'${word.replaceAll("'", `'\\''`)}'`).join(" ");
}
