/** Gathers the facts for the status screen. A source that cannot be read is left out, so the screen stays up. */
import { execFile } from "node:child_process";
import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { networkInterfaces } from "node:os";
import { join } from "node:path";
import {
  JUPYTER_CONSOLE_PATH,
  JupyterConsole,
  LOCAL_API_SOCKET,
  OVERVIEW_PATH,
  overviewToShow,
} from "@cluster-os/api";
import {
  CONFIG_FILE_PATH,
  ConfigFileError,
  UNDONE_NETWORK_PATH,
  type ClusterConfigFile,
  type ConfigProblem,
} from "@cluster-os/config";
import { LocalApiClient, LocalApiError } from "@cluster-os/api/drivers";
import { describeError, Timeouts } from "@cluster-os/std";
import { readFileIfExists, systemClock } from "@cluster-os/std/drivers";
import { parseInstalledConfig } from "../setup/config.ts";
import { VLAN_NAME } from "../setup/networkd.ts";
import type { Bootstrap, Nic, Facts, WifiFailure } from "./facts.ts";
import { adviseOnGpus, PCI_DEVICES } from "./gpus.ts";
import { isNetworkStarting, wifiFailureOf } from "./network.ts";
import { readClusterNode, readSharedHome, type NodeFiles } from "./readiness.ts";
import { RescueShell } from "./rescue-shell.ts";

const ARPHRD_ETHER = "1";
const IFF_UP = 1;
const PROGRAM_TIMEOUT_MS = 30_000;
/** The agents refresh their reports several times a minute. */
const REPORT_LIFE_MS = 120_000;
const EXIT_MESSAGE = "cluster-os-bootstrap: ";

export class Observer {
  readonly #root: string;
  readonly #rescueShell: RescueShell;
  /** The last valid config file, which is also the one that the network is set up from. */
  #config: ClusterConfigFile = {};
  #configBytes: Buffer | undefined;
  #configProblems: readonly ConfigProblem[] = [];
  /** Seconds after boot at which an interface was first seen up. */
  #nicUpAt: number | undefined;

  /** `root` is the root of the node's file system. */
  constructor(root: string) {
    this.#root = root;
    this.#rescueShell = new RescueShell(root, run, systemClock);
  }

  async observe(): Promise<Facts> {
    await this.#readConfig();
    const { wifi } = this.#config;
    const timeouts = new Timeouts(this.#config.patience);
    const nics = this.#nics();
    const isOffline = nics.some(({ isWifi }) => isWifi) && !nics.some(({ hasLink }) => hasLink);
    const files: NodeFiles = {
      read: (path) => this.#read(path),
      exists: (path) => existsSync(join(this.#root, path)),
      isStale: (path) => this.#ageMs(path) > timeouts.ms(REPORT_LIFE_MS),
    };
    const sharedHome = readSharedHome(files);
    const overview = overviewToShow(this.#read(OVERVIEW_PATH), systemClock.wallTime());
    return {
      hostName: this.#read("proc/sys/kernel/hostname"),
      bootstrap: await this.#bootstrap(timeouts),
      nics,
      isNetworkStarting: this.#isNetworkStarting(nics, timeouts),
      undoneNetwork: this.#read(UNDONE_NETWORK_PATH) || undefined,
      ...(wifi && { wifi: { ssid: wifi.ssid, ...(isOffline && { failure: await this.#wifiFailure() }) } }),
      clusterNode: readClusterNode(files),
      ...(sharedHome && { sharedHome }),
      gpuAdvice: adviseOnGpus(files, this.#list(PCI_DEVICES)),
      isJoinOnly: this.#config.clusterId !== undefined,
      configProblems: this.#configProblems,
      isRescueShellOpen: await this.#rescueShell.isOpen(),
      ...this.#jupyter(),
      ...(overview && { overview }),
      timeouts,
    };
  }

  #jupyter(): Pick<Facts, "jupyter"> {
    try {
      return { jupyter: JupyterConsole.parse(JSON.parse(this.#read(JUPYTER_CONSOLE_PATH))) };
    } catch {
      return {};
    }
  }

  async #readConfig(): Promise<void> {
    try {
      const bytes = (await readFileIfExists(join(this.#root, CONFIG_FILE_PATH))) ?? Buffer.alloc(0);
      if (this.#configBytes?.equals(bytes)) return;
      this.#configBytes = bytes;
      this.#config = parseInstalledConfig(bytes);
      this.#configProblems = [];
    } catch (error) {
      const isInvalid = error instanceof ConfigFileError;
      if (!isInvalid) this.#configBytes = undefined;
      this.#configProblems = isInvalid ? error.problems : [{ message: describeError(error) }];
    }
  }

  async #bootstrap(timeouts: Timeouts): Promise<Bootstrap> {
    try {
      const client = new LocalApiClient({ socketPath: join(this.#root, LOCAL_API_SOCKET), timeouts });
      return { state: "running", status: await client.status() };
    } catch (error) {
      if (!(error instanceof LocalApiError) || error.reason !== "not-running")
        return { state: "unresponsive" };
    }
    if (existsSync(join(this.#root, "var/lib/cluster-os/left"))) return { state: "left" };
    if (this.#configProblems.length > 0) return { state: "stopped" };
    const log = await this.#journal("cluster-os-bootstrap.service", 10);
    const error = log.findLast((line) => line.startsWith(EXIT_MESSAGE))?.slice(EXIT_MESSAGE.length);
    return { state: "stopped", ...(error !== undefined && { error }) };
  }

  #nics(): readonly Nic[] {
    const addresses = networkInterfaces();
    const names = this.#list("sys/class/net");
    return names.flatMap((name) => {
      const directory = `sys/class/net/${name}`;
      const has = (entry: string): boolean => existsSync(join(this.#root, directory, entry));
      if (!has("device") || this.#read(`${directory}/type`) !== ARPHRD_ETHER) return [];
      const used = names.find((other) => VLAN_NAME.test(other) && has(`upper_${other}`)) ?? name;
      return {
        name: used,
        mac: this.#read(`${directory}/address`),
        isWifi: has("phy80211"),
        // A WiFi NIC has a carrier, but is dormant, until the access point has accepted the key.
        hasLink:
          this.#read(`${directory}/carrier`) === "1" && this.#read(`${directory}/operstate`) !== "dormant",
        addresses: (addresses[used] ?? []).map(({ address }) => address),
      };
    });
  }

  #isNetworkStarting(nics: readonly Nic[], timeouts: Timeouts): boolean {
    const uptime = Number.parseFloat(this.#read("proc/uptime"));
    if (Number.isNaN(uptime)) return false;
    if (nics.some(({ name }) => (Number(this.#read(`sys/class/net/${name}/flags`)) & IFF_UP) !== 0))
      this.#nicUpAt ??= uptime;
    return isNetworkStarting(uptime, this.#nicUpAt, timeouts);
  }

  async #wifiFailure(): Promise<WifiFailure> {
    const isSwitchedOff = this.#list("sys/class/rfkill")
      .map((name) => `sys/class/rfkill/${name}`)
      .some((radio) => this.#read(`${radio}/type`) === "wlan" && this.#read(`${radio}/hard`) === "1");
    return isSwitchedOff ? "switched-off" : wifiFailureOf(await this.#journal("iwd.service", 80));
  }

  /** The last lines that a unit's own processes have logged in this boot. */
  async #journal(unit: string, lines: number): Promise<readonly string[]> {
    const source = this.#root === "/" ? [] : [`--root=${this.#root}`];
    const options = ["--boot", "--quiet", "--output=cat", `--lines=${lines}`, `_SYSTEMD_UNIT=${unit}`];
    return (await run("journalctl", [...source, ...options])).stdout.split("\n");
  }

  #read(path: string): string {
    try {
      return readFileSync(join(this.#root, path), "utf8").trim();
    } catch {
      return "";
    }
  }

  #ageMs(path: string): number {
    try {
      return systemClock.wallTime() - statSync(join(this.#root, path)).mtimeMs;
    } catch {
      return 0;
    }
  }

  #list(path: string): readonly string[] {
    try {
      return readdirSync(join(this.#root, path)).sort();
    } catch {
      return [];
    }
  }
}

function run(program: string, args: readonly string[]): Promise<{ status: unknown; stdout: string }> {
  return new Promise((resolve) => {
    execFile(program, args, { timeout: PROGRAM_TIMEOUT_MS, killSignal: "SIGKILL" }, (error, stdout) =>
      resolve({ status: error === null ? 0 : error.code, stdout }),
    );
  });
}
