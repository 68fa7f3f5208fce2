/** The node on which `cluster-os netboot` runs. */
import { existsSync, realpathSync } from "node:fs";
import { readFile, statfs } from "node:fs/promises";
import { networkInterfaces, uptime, type NetworkInterfaceInfo } from "node:os";
import { basename, dirname, join } from "node:path";
import {
  NETBOOT_BUNDLES_DIRECTORY,
  NETBOOT_LOCAL_IMAGE,
  NETBOOT_RUN_DIRECTORY,
  NETBOOT_STATE_DIRECTORY,
  NETBOOT_STORE_UNIT,
  NETBOOT_UNIT,
  STORAGE_MOUNT_POINT,
} from "@cluster-os/api";
import {
  CONFIG_FILE_PATH,
  decodeConfigFile,
  parseConfigFile,
  type ClusterConfigFile,
} from "@cluster-os/config";
import { isUnderlayInterface } from "@cluster-os/mesh/drivers";
import { readFileIfExists } from "@cluster-os/std/drivers";
import { execa } from "execa";
import { CommandError, type Context } from "../command.ts";
import { ADMIN_KUBECONFIG, kubeletKubeconfig } from "../kubectl.ts";
import { netbootCluster, type NetbootCluster } from "./cluster.ts";
import { MEDIUM_LABELS } from "./medium.ts";
import type { Lan } from "./offer.ts";

const STORAGE_MS = 30_000;
const API_MS = 30_000;

export interface NetbootHost extends NetbootCluster {
  readonly version: string;
  readonly run: string;
  readonly state: string;
  readonly localImage: string;
  readonly bundles: string;
  readonly loaders: string;
  readonly dnsmasq: string;
  readonly user: string;
  readonly log: (message: string) => void;
  /** Seconds. */
  readonly uptime: () => number;
  readonly lans: () => readonly Lan[];
  readonly pluggedMedium: () => string | undefined;
  /** Undefined while shared storage is not mounted, or does not respond. */
  readonly sharedDirectory: () => Promise<string | undefined>;
  readonly freeBytes: (directory: string) => Promise<number>;
  /** Lines of name and version. */
  readonly installedPackages: () => Promise<readonly string[]>;
  readonly isOlder: (version: string, than: string) => Promise<boolean>;
  readonly config: () => Promise<ClusterConfigFile>;
  /** Undefined unless this node is a member. */
  readonly clusterId: () => Promise<string | undefined>;
  readonly isServer: () => Promise<boolean>;
  readonly isFirewallOpen: () => Promise<boolean>;
  readonly unit: {
    readonly isActive: () => Promise<boolean>;
    readonly start: () => Promise<void>;
    readonly stop: () => Promise<void>;
    /** Interrupts a copy to shared storage. */
    readonly stopStore: () => Promise<void>;
    /** What it has logged since a time in Unix milliseconds. */
    readonly output: (sinceMs: number) => Promise<string>;
  };
}

export function systemHost({ version, localHost, stderr }: Context): NetbootHost {
  const run = (program: string, ...args: string[]) => execa(program, args, { reject: false });
  const systemctl = async (verb: string, unit: string): Promise<void> => {
    const result = await run("systemctl", verb, unit);
    if (result.failed)
      throw new CommandError(`cannot ${verb} ${unit}: ${result.stderr}`, { log: `journalctl -u ${unit}` });
  };
  const isServer = async (): Promise<boolean> => (await (await localHost.api()).status()).role === "server";
  return {
    ...netbootCluster(async () =>
      localHost.kubernetes({
        kubeconfig: (await isServer()) ? ADMIN_KUBECONFIG : await kubeletKubeconfig(localHost),
        timeoutMs: API_MS,
      }),
    ),
    isServer,
    version,
    run: NETBOOT_RUN_DIRECTORY,
    state: resolveLinks(NETBOOT_STATE_DIRECTORY),
    localImage: resolveLinks(NETBOOT_LOCAL_IMAGE),
    bundles: NETBOOT_BUNDLES_DIRECTORY,
    loaders: "/usr/lib/ipxe",
    dnsmasq: "/usr/sbin/dnsmasq",
    user: "cluster-os-netboot",
    log: (message) => stderr.write(`${message}\n`),
    uptime,
    lans: () => lansOf(networkInterfaces(), isUnderlayInterface),
    pluggedMedium: () =>
      MEDIUM_LABELS.map((label) => `/dev/disk/by-label/${label}`).find((path) => existsSync(path)),
    sharedDirectory,
    freeBytes: (directory) => statfs(directory).then(({ bavail, bsize }) => bavail * bsize),
    installedPackages: async () =>
      (await run("dpkg-query", "--show", "--showformat=${Package} ${Version}\n", "cluster-os*")).stdout.split(
        "\n",
      ),
    isOlder: async (one, than) => !(await run("dpkg", "--compare-versions", one, "lt", than)).failed,
    config: async () =>
      parseConfigFile(decodeConfigFile((await readFileIfExists(CONFIG_FILE_PATH)) ?? Buffer.of())),
    clusterId: async () => (await (await localHost.api()).status()).clusterId,
    isFirewallOpen: async () => {
      const { isInPlace, rules } = await (await localHost.api()).firewall();
      return !isInPlace || rules.some(({ rule }) => rule.includes("network boot"));
    },
    unit: {
      isActive: async () => !(await run("systemctl", "is-active", NETBOOT_UNIT)).failed,
      start: () => systemctl("start", NETBOOT_UNIT),
      stop: () => systemctl("stop", NETBOOT_UNIT),
      stopStore: () => systemctl("stop", NETBOOT_STORE_UNIT),
      output: async (sinceMs) => {
        const since = `--since=@${Math.floor(sinceMs / 1000)}`;
        return (await run("journalctl", `_SYSTEMD_UNIT=${NETBOOT_UNIT}`, since, "--lines=5", "--output=cat"))
          .stdout;
      },
    },
  };
}

/** The files are opened without following links, but an administrator may have moved a local directory with one. */
function resolveLinks(path: string): string {
  return existsSync(path) ? realpathSync(path) : join(resolveLinks(dirname(path)), basename(path));
}

/** The first IPv4 address of each LAN interface, without link-local and floating ones. */
export function lansOf(
  interfaces: NodeJS.Dict<
    readonly Pick<NetworkInterfaceInfo, "family" | "address" | "netmask" | "internal">[]
  >,
  isLan: (name: string) => boolean,
): Lan[] {
  return Object.entries(interfaces).flatMap(([name, addresses = []]) => {
    const found = addresses.find(
      ({ family, address, netmask, internal }) =>
        family === "IPv4" && !internal && !address.startsWith("169.254.") && netmask !== "255.255.255.255",
    );
    // The name is written to dnsmasq's configuration. One with a colon is the label of a further address.
    const isUsable = found && /^[\w.-]+$/.test(name) && isLan(name);
    return isUsable ? [{ interface: name, address: found.address, netmask: found.netmask }] : [];
  });
}

async function sharedDirectory(): Promise<string | undefined> {
  if (!(await readFile("/proc/self/mounts", "utf8")).includes(` ${STORAGE_MOUNT_POINT} `)) return undefined;
  const system = join(STORAGE_MOUNT_POINT, "system");
  // statfs always asks the servers. A child process can be killed if they do not respond.
  const options = { reject: false, timeout: STORAGE_MS, killSignal: "SIGKILL" } as const;
  return (await execa("stat", ["--file-system", system], options)).failed
    ? undefined
    : join(system, "netboot");
}
