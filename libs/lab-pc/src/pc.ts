import { rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { stripVTControlCharacters } from "node:util";
import {
  findPanic,
  isQemuRunning,
  machineSizeFrom,
  qmp,
  quoteForShell,
  runShellBySsh,
  runTool,
  startQemu,
  STICK_DEVICE,
  UEFI,
  type Firmware,
  type Media,
} from "@cluster-os/lab";
import { readFileIfExists, waitFor } from "@cluster-os/std/drivers";
import { keysFor } from "./keyboard.ts";
import type { Site } from "./site.ts";

const MINUTE_MS = 60_000;
const TAIL_LINES = 25;
/** The firmware, iPXE, the installer, GRUB, the initramfs or systemd cannot continue. */
const GIVES_UP =
  /(Installation|Repair) stopped:.*|No bootable (device|option)|UEFI Interactive Shell|The installer could not be loaded|grub rescue>|Failed to boot both default and fallback entries|Gave up waiting for root|You are in emergency mode/;

/** An emulated PC on a site's LAN. Its state is in files, so a later test run can continue with it. */
export class Pc {
  readonly name: string;
  readonly #site: Site;
  readonly #port: number;
  readonly #firmware: Firmware;
  readonly #memoryMib: number;

  /** CLUSTER_OS_VM_MEMORY overrides `memoryMib`. */
  constructor(site: Site, name: string, port: number, firmware: Firmware, memoryMib = 4096) {
    this.name = name;
    this.#site = site;
    this.#port = port;
    this.#firmware = firmware;
    this.#memoryMib = memoryMib;
  }

  get disk(): string {
    return this.#file("disk.qcow2");
  }

  /** Switches the PC off and gives it new firmware settings and a new 40 GiB disk: blank, or a copy-on-write view of `base`. */
  async reset(base?: { readonly file: string; readonly format: "raw" | "qcow2" }): Promise<void> {
    await this.powerOff();
    const backing = base === undefined ? [] : ["-b", base.file, "-F", base.format];
    await this.#site.tool(["qemu-img", "create", "-f", "qcow2", ...backing, this.disk, "40G"]);
    if (this.#firmware !== "bios") {
      const emulator = await this.#site.emulatorOf(this.#firmware);
      await runTool(emulator, ["cp", UEFI[this.#firmware].variables, this.#file("variables.fd")]);
    }
    await writeFile(this.#log("serial.log"), "");
  }

  async powerOn(media: Media = {}): Promise<void> {
    const hardware = {
      ...media,
      name: this.name,
      size: machineSizeFrom(process.env, { memoryMib: this.#memoryMib }),
      port: this.#site.lan.port(this.#port),
      disk: this.disk,
      firmware: this.#firmware,
      variables: this.#file("variables.fd"),
      serialLog: this.#log("serial.log"),
      qmpSocket: this.#file("qmp.sock"),
    };
    await startQemu(hardware, await this.#site.emulatorOf(this.#firmware), this.#log("qemu.log"));
  }

  /** Cuts the power. The disk image keeps everything that the PC has written. */
  async powerOff(): Promise<void> {
    if (await this.isOn()) {
      // Pausing writes QEMU's cached qcow2 metadata to the file.
      await this.#qmp("stop");
    }
    await this.#site.lan.clearPort(this.#port);
    await rm(this.#file("ssh.sock"), { force: true });
  }

  isOn(): Promise<boolean> {
    return isQemuRunning(this.#file("qmp.sock"));
  }

  /** Pulls out the stick, if it is in. */
  async removeStick(): Promise<void> {
    if (!(await this.isOn())) return;
    const devices = (await this.#qmp("qom-list", { path: "/machine/peripheral" })) as readonly {
      name: string;
    }[];
    if (devices.some(({ name }) => name === STICK_DEVICE))
      await this.#qmp("device_del", { id: STICK_DEVICE });
  }

  /** Records the state of the running PC's disk, as a snapshot inside the disk image. */
  async saveSnapshot(name: string): Promise<void> {
    await this.#qmp("blockdev-snapshot-internal-sync", { device: "disk", name });
  }

  /** Switches the PC off, and returns its disk to a snapshot. */
  async restoreSnapshot(name: string): Promise<void> {
    await this.powerOff();
    await this.#site.tool(["qemu-img", "snapshot", "-a", name, this.disk]);
  }

  /** Presses keys together, such as "down", or "alt" and "f2". */
  async press(...keys: readonly string[]): Promise<void> {
    await this.#qmp("send-key", { keys: keys.map((data) => ({ type: "qcode", data })) });
  }

  /** Types a line and Enter on the keyboard. */
  async type(line: string): Promise<void> {
    for (const keys of keysFor(line)) await this.press(...keys);
  }

  async screenshot(name: string): Promise<void> {
    await this.#qmp("screendump", { filename: this.#log(`${name}.png`), format: "png" });
  }

  /** Everything that the serial port has printed since `reset`. */
  async serial(): Promise<string> {
    return stripVTControlCharacters((await readFileIfExists(this.#log("serial.log")))?.toString() ?? "");
  }

  /** Waits for a condition and prints the time. Fails early if the PC stops, its kernel panics or its installer gives up. */
  async until(
    what: string,
    condition: () => Promise<boolean>,
    minutes: number,
    everyMs = 5_000,
  ): Promise<void> {
    const started = performance.now();
    const check = async (): Promise<true | string | undefined> => {
      const fault = await this.#fault();
      if (fault === undefined) return (await condition()) || undefined;
      return (await condition().catch(() => false)) || fault;
    };
    const outcome = await waitFor(check, {
      what: `${this.name}: ${what}`,
      timeoutMs: minutes * MINUTE_MS,
      everyMs,
    }).catch(async (error: unknown) => {
      const { message, cause } = error as Error;
      throw new Error(`${message}\n${await this.#serialTail()}`, { cause });
    });
    if (outcome !== true)
      throw new Error(`${this.name} failed before "${what}": ${outcome}\n${await this.#serialTail()}`);
    console.log(`        (${this.name}: ${what}: ${((performance.now() - started) / 1000).toFixed(0)} s)`);
  }

  async untilSerial(text: string, minutes: number): Promise<void> {
    await this.until(text.trim(), async () => (await this.serial()).includes(text), minutes, 2_000);
  }

  /** Waits until the PC restarts after a kernel panic, and returns its message. The serial log moves to panic.log, or later waits would fail. */
  async untilPanic(minutes: number): Promise<string> {
    const hasRestarted = async (): Promise<boolean> =>
      /Kernel panic[^]*Loading Linux/.test(await this.serial());
    await waitFor(hasRestarted, {
      what: `${this.name}: a kernel panic and a restart`,
      timeoutMs: minutes * MINUTE_MS,
      everyMs: 2_000,
    });
    const serial = await this.serial();
    await writeFile(this.#log("panic.log"), serial);
    await writeFile(this.#log("serial.log"), "");
    return findPanic(serial) ?? "";
  }

  async untilSsh(): Promise<void> {
    await this.until("SSH", async () => (await this.run("true")) === "", 30, 10_000);
  }

  /** The PC's address on the LAN. Throws until it has one. */
  async address(): Promise<string> {
    const address = await this.#site.lan.leaseOf(this.#port);
    if (address === undefined) throw new Error(`${this.name} has no DHCP lease`);
    return address;
  }

  /** Runs a command as root, by SSH from the LAN's laptop, and returns its output. Throws if it fails. */
  async run(...argv: readonly string[]): Promise<string> {
    const { lan, sshKey: key } = this.#site;
    const target = {
      name: this.name,
      enter: lan.laptop,
      host: await this.address(),
      port: 22,
      key,
      control: this.#file("ssh.sock"),
    };
    const result = await runShellBySsh(target, quoteForShell(argv), {
      signal: AbortSignal.timeout(15 * MINUTE_MS),
    });
    const { exitCode, stdout, stderr } = result;
    if (exitCode === 0) return stdout.trim();
    throw Object.assign(
      new Error(`"${argv.join(" ")}" on ${this.name} failed with exit code ${exitCode}: ${stderr}${stdout}`),
      result,
    );
  }

  /** Saves the journal next to the serial log, or the reason why it cannot be read. */
  async saveJournal(): Promise<void> {
    await writeFile(
      this.#log("journal.log"),
      await this.run("journalctl", "--boot", "--no-pager").catch(String),
    );
  }

  async #serialTail(): Promise<string> {
    const lines = (await this.serial()).split(/[\r\n]+/).filter((line) => line.trim() !== "");
    return ["The serial log ends with:", ...lines.slice(-TAIL_LINES).map((line) => line.slice(0, 200))].join(
      "\n  ",
    );
  }

  async #fault(): Promise<string | undefined> {
    const serial = await this.serial();
    const fault = findPanic(serial) ?? GIVES_UP.exec(serial)?.[0];
    return fault ?? ((await this.isOn()) ? undefined : "QEMU is not running");
  }

  #qmp(command: string, args?: object): Promise<unknown> {
    return qmp(this.#file("qmp.sock"), command, args);
  }

  #file(name: string): string {
    return join(this.#site.directory, `${this.name}-${name}`);
  }

  #log(name: string): string {
    return join(this.#site.logs, `${this.name}-${name}`);
  }
}
