import { isDeepStrictEqual } from "node:util";
import {
  describeDisk,
  formatSize,
  GIB,
  inspectDisk,
  listDisks,
  planLayout,
  type DeviceScope,
  type InspectedDisk,
  type Layout,
} from "@cluster-os/disks";
import { chooseDisk, diskLine, type Choice, type DiskRule } from "./choice.ts";
import { askToErase, countDown } from "./consent.ts";
import type { BootLoader } from "./drivers/boot-loader.ts";
import { readFirmware } from "./drivers/firmware.ts";
import { keepLiveFiles } from "./drivers/live-files.ts";
import { findMedium, type Medium } from "./drivers/medium.ts";
import { installPackages } from "./drivers/packages.ts";
import { verifyPayload, type Payload } from "./drivers/payload.ts";
import { fetchPackageList, fetchSettings } from "./drivers/server.ts";
import { addJoinKey, readSettings, saveLog } from "./drivers/settings.ts";
import { writeSystem } from "./drivers/system.ts";
import { InstallError, messageOf } from "./error.ts";
import { bootAdvice, hiddenDiskAdvice, type Firmware } from "./firmware.ts";
import { chooseDiskForNetworkBoot, withTimeLimit } from "./network-boot.ts";
import { repairNode } from "./repair.ts";
import { printable, progressLines, type Screen } from "./screen.ts";

export interface InstallerOptions {
  /** Where the stick, the ISO or the download of a network boot is mounted. */
  readonly mediumDirectory: string;
  /** A directory for mount points. */
  readonly workDirectory: string;
  readonly devices: DeviceScope;
  /** Where sysfs is mounted. */
  readonly sysDirectory: string;
  /** The entry of the boot menu that started the installer. */
  readonly task: "install" | "reinstall" | "repair";
  /** The URL of the node that this host was started from, after a network boot. */
  readonly server?: string | undefined;
  readonly screen: Screen;
  readonly bootLoader: BootLoader;
}

/** `finished-with-advice`: the screen shows something that the user must do after the restart. */
type Outcome = "finished" | "finished-with-advice" | "stopped";

type Offer = Exclude<Choice, { action: "keep" | "stop" }>;

interface Survey {
  readonly disks: readonly InspectedDisk[];
  readonly firmware: Firmware;
}

/** What differs between an installation from the stick and one from a node. */
interface Source {
  readonly configText: string;
  readonly complete: (root: string, payload: Payload) => Promise<void>;
  readonly nextStep: string;
}

/** Runs attempts until one succeeds or the user gives up. Returns what the host does next. */
export async function runInstaller(configured: InstallerOptions): Promise<"reboot" | "poweroff"> {
  const options =
    configured.server === undefined
      ? configured
      : { ...configured, screen: withTimeLimit(configured.screen) };
  for (;;) {
    const outcome = await new Attempt(options).run();
    if (outcome !== "stopped") {
      if (outcome === "finished") await options.screen.ask("Restarting in 5 seconds.", 5000);
      else await options.screen.ask("Restarting in 2 minutes. Press Enter to restart now.", 120_000);
      return "reboot";
    }
    const answer = await options.screen.ask(
      "Press Enter to try again, or type OFF to power off or RESTART to restart:",
    );
    const word = answer?.trim().toLowerCase();
    // Without an answer after a network boot, a restart would only come back here.
    if (word === "off" || word === undefined) return "poweroff";
    if (word === "restart") return "reboot";
  }
}

/** One pass from reading the settings to a finished disk. Each attempt has its own log on the stick. */
class Attempt {
  readonly #options: InstallerOptions;
  readonly #screen: Screen;
  readonly #log: string[] = [];
  readonly #logName = `install-${new Date().toISOString().replace(/[:.]/g, "-")}.log`;
  #medium: Medium | undefined;
  #diskChanged = false;

  constructor(options: InstallerOptions) {
    this.#options = options;
    const record = (line: string): string => {
      this.#log.push(`${new Date().toISOString()} ${printable(line)}`);
      return printable(line);
    };
    this.#screen = {
      show: (line) => options.screen.show(record(line)),
      log: (line) => options.screen.log(record(line)),
      // The host may be switched off at any prompt, so the log is saved first. Answers are not logged.
      ask: async (prompt, timeoutMs) => {
        record(prompt);
        await this.#saveLog();
        return options.screen.ask(prompt, timeoutMs);
      },
    };
  }

  async run(): Promise<Outcome> {
    const { mediumDirectory, workDirectory, devices, task, server } = this.#options;
    try {
      this.#screen.show("Cluster-OS installer");
      if (server !== undefined) return await this.#installFromNode(server);
      this.#medium = await findMedium(mediumDirectory, workDirectory, devices);
      return await (task === "repair" ? this.#repair(this.#medium) : this.#installFromMedium(this.#medium));
    } catch (error) {
      this.#screen.show(`${task === "repair" ? "Repair" : "Installation"} stopped: ${messageOf(error)}`);
      const advice =
        error instanceof InstallError
          ? error.advice
          : [`If this happens again, check the disk${server === undefined ? " and the stick" : ""}.`];
      for (const line of advice) this.#screen.show(line);
      if (task !== "repair" && !this.#diskChanged) this.#screen.show("No disk was changed.");
      return "stopped";
    } finally {
      await this.#saveLog();
    }
  }

  async #repair(medium: Medium): Promise<Outcome> {
    const { config } = await readSettings(medium);
    const disks = await this.#inspectDisks();
    for (const line of hiddenDiskAdvice(await readFirmware(this.#options.sysDirectory)))
      this.#screen.show(line);
    await repairNode(this.#screen, disks, config, this.#options.workDirectory);
    return "finished";
  }

  async #installFromNode(server: string): Promise<Outcome> {
    const screen = this.#screen;
    const configText = await fetchSettings(server);
    const packages = await fetchPackageList(server);
    const found = await this.#survey({});
    const choice = chooseDiskForNetworkBoot(found.disks, this.#options.task === "reinstall", found.firmware);
    if (choice.action === "stop") throw new InstallError(choice.problem, choice.advice);
    if (choice.action === "keep") {
      throw new InstallError(
        `Cluster-OS is already installed on ${choice.disk.path}, but the firmware did not start it.`,
        "Put that disk first in the boot order, or try the other boot mode, UEFI or legacy.",
        "To replace it, restart and press i at the network boot prompt.",
      );
    }
    return this.#install(choice, found, {
      configText,
      complete: (root) => installPackages(root, server, packages, screen),
      nextStep: "It will show the command that approves it. Run that on a control-plane node.",
    });
  }

  async #installFromMedium(medium: Medium): Promise<Outcome> {
    const screen = this.#screen;
    let settings = await readSettings(medium);
    const rule = settings.config.install ?? {};

    const found = await this.#survey(rule);
    const choice = chooseDisk(found.disks, rule, this.#options.task === "reinstall", found.firmware.mode);
    if (choice.action === "stop") throw new InstallError(choice.problem, choice.advice);
    if (choice.action === "keep") {
      screen.show(
        `Installation stopped: Cluster-OS is already installed on ${choice.disk.path}. Nothing was changed.`,
      );
      screen.show(
        "To start it, restart without the stick. To replace it, choose Reinstall in the stick's boot menu.",
      );
      screen.show(
        "If it does not start, this firmware cannot boot that disk. Try the other boot mode, UEFI or legacy.",
      );
      return "stopped";
    }

    if (settings.config.joinKey === undefined) {
      settings = await addJoinKey(medium, settings);
      screen.show("Created a join key and saved it in cluster-os.yaml on the stick.");
      screen.show(
        "The stick is now a password: anyone who has it can add a PC to your cluster. Keep it safe.",
      );
    }

    return this.#install(choice, found, {
      configText: settings.text,
      complete: (root, payload) => keepLiveFiles(root, payload, screen),
      nextStep: "Once it has restarted, you can move the stick to the next PC.",
    });
  }

  async #survey(rule: DiskRule): Promise<Survey> {
    const disks = await this.#inspectDisks();
    // Listing the disks has waited for their drivers, which count the hidden ones.
    const firmware = await readFirmware(this.#options.sysDirectory);
    for (const disk of disks) this.#screen.show(`Disk ${diskLine(disk, rule, firmware.mode)}.`);
    for (const line of hiddenDiskAdvice(firmware)) this.#screen.show(line);
    return { disks, firmware };
  }

  async #install(choice: Offer, { disks, firmware }: Survey, source: Source): Promise<Outcome> {
    const { mediumDirectory, workDirectory, server, bootLoader } = this.#options;
    const screen = this.#screen;
    const disk = await this.#confirm(choice, firmware);
    const payload = await verifyPayload(
      mediumDirectory,
      progressLines(screen, "Verifying the system image"),
      server,
    );
    const layout = planLayout(disk.bytes);
    if (payload.unpackedBytes + 2 * GIB > layout.root.bytes) {
      throw new InstallError(
        `${disk.path} is too small for this image, which unpacks to ${formatSize(payload.unpackedBytes)}.`,
        "Use a larger disk.",
      );
    }
    // A prompt can wait for days, and another disk can take the same device name in that time.
    if (!(await this.#inspectDisks()).some((current) => isDeepStrictEqual(current, disk))) {
      throw new InstallError(`${disk.path} changed after it was chosen.`, "Check its cables and try again.");
    }

    screen.show(
      `Installing on ${describeDisk(disk)}.${server === undefined ? " Do not remove the stick." : ""}`,
    );
    await this.#saveLog();
    this.#diskChanged = true;
    await writeSystem({
      disk,
      layout,
      payload,
      configText: source.configText,
      complete: (root) => source.complete(root, payload),
      workDirectory,
      bootLoader,
      mode: firmware.mode,
      screen,
    });
    const advice =
      firmware.mode === "uefi" ? await this.#register(disk, layout) : bootAdvice(disk, disks, firmware);
    screen.show("Installation complete. This PC now restarts and becomes a node.");
    screen.show(source.nextStep);
    for (const line of advice) screen.show(line);
    return advice.length > 0 ? "finished-with-advice" : "finished";
  }

  async #confirm(choice: Offer, firmware: Firmware): Promise<InspectedDisk> {
    if (choice.action === "ask") return askToErase(this.#screen, choice.disks);
    const { action, disk, others } = choice;
    const isOnlyOption = action === "install" && others.length === 0 && firmware.hiddenNvmeDisks === 0;
    return isOnlyOption ? disk : countDown(this.#screen, disk, others);
  }

  /** Returns advice if the firmware does not accept the boot entry. */
  async #register(disk: InspectedDisk, layout: Layout): Promise<readonly string[]> {
    try {
      await this.#options.bootLoader.register(disk, layout);
      return [];
    } catch (error) {
      return [
        `Warning: no firmware boot entry was added (${messageOf(error)}).`,
        "If this PC does not start by itself, choose its disk in the firmware's boot menu.",
      ];
    }
  }

  async #inspectDisks(): Promise<InspectedDisk[]> {
    const disks: InspectedDisk[] = [];
    for (const disk of await listDisks(this.#options.devices)) {
      const contents = this.#medium?.devices.includes(disk.path)
        ? ({ kind: "installer" } as const)
        : await inspectDisk(disk);
      disks.push({ ...disk, contents });
    }
    return disks;
  }

  /** A full or write-protected stick does not stop an installation. */
  async #saveLog(): Promise<void> {
    if (this.#medium === undefined) return;
    await saveLog(this.#medium, this.#logName, this.#log).catch((error: unknown) =>
      this.#options.screen.log(`The log was not saved on the stick: ${messageOf(error)}`),
    );
  }
}
