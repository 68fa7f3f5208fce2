import { X509Certificate } from "node:crypto";
import type { ClusterStatus } from "@cluster-os/api";
import { delay } from "@cluster-os/std/drivers";
import { parseTracking } from "@cluster-os/time";
import { isMember } from "../cluster/best-informed.ts";
import { readRunningVersions } from "../cluster/end-of-support.ts";
import type { Host } from "../cluster/hosts.ts";
import { kubeletKubeconfig } from "../cluster/kubectl.ts";
import { readOverview } from "../cluster/overview.ts";
import { readFrom } from "../cluster/read.ts";
import { UNITS } from "./checks/units.ts";
import type { CertificateFacts, HostFacts, UnitFacts } from "./facts.ts";
import { gatherFirewall } from "./firewall/gather.ts";
import { gatherNeighbours } from "./neighbours.ts";
import { parseControllers, parseDisks, parseInterfaces, parseMemory, parseUnits } from "./parse.ts";
import { gatherPaths } from "./paths.ts";
import { readSlurmHealth } from "./slurm-health.ts";
import { gatherWorkspace } from "./workspace.ts";

const CERTIFICATES = [
  "/etc/kubernetes/pki/ca.crt",
  "/etc/kubernetes/pki/apiserver.crt",
  "/etc/kubernetes/pki/etcd/server.crt",
  "/var/lib/kubelet/pki/kubelet-client-current.pem",
];
const DIRECTORIES = ["/", "/var/lib/cluster-os", "/var/lib/etcd", "/var/lib/containerd", "/var/lib/kubelet"];
const KERNEL = {
  tun: "/dev/net/tun",
  wireGuard: "/sys/module/wireguard",
  bridgeFilter: "/proc/sys/net/bridge/bridge-nf-call-iptables",
};
/** Bit of CAP_SYS_TIME (linux/capability.h). */
const CAP_SYS_TIME = 25n;

export interface GatherOptions {
  /** Unix milliseconds. */
  readonly nowMs: number;
  /** The delay before an unhealthy result is checked again. */
  readonly retryMs: number;
}

/**
 * Gathers the facts of a running node from its local API, the kernel's files, systemd and Kubernetes' files.
 */
export async function gatherFacts(host: Host, { nowMs, retryMs }: GatherOptions): Promise<HostFacts> {
  const read = (...argv: readonly string[]) => readFrom(host, argv);
  // This runs first and alone, because the load of the other commands could make bootstrap time out.
  const bootstrap = await retryUnhealthy(
    () => queryBootstrap(host, retryMs),
    ({ status }) => status !== undefined,
    retryMs,
  );
  const workspace = gatherWorkspace(host, bootstrap.status);
  const [units, interfaces, neighbours, paths, firewall, memory, disks, kernel, clock, certificates, api] =
    await Promise.all([
      gatherUnits(host),
      gatherInterfaces(host, bootstrap.status?.discovery.interfaces ?? []),
      gatherNeighbours(host, bootstrap.status),
      gatherPaths(host, bootstrap.status?.mesh?.peers ?? []),
      gatherFirewall(host, bootstrap.status),
      read("cat", "/proc/meminfo").then((text) => text && parseMemory(text)),
      // df fails on missing paths, but still reports the others.
      readFrom(host, ["df", "--block-size=1", "--output=target,size,avail", ...DIRECTORIES], true).then(
        (text) => text && parseDisks(text),
      ),
      gatherKernel(host),
      gatherClock(host),
      gatherCertificates(host),
      queryApi(host, retryMs),
    ]);
  return {
    ...bootstrap,
    units,
    interfaces,
    neighbours,
    paths,
    ...firewall,
    memory: memory || undefined,
    disks: disks || undefined,
    kernel,
    clock,
    certificates,
    api,
    ...(await workspace),
    backups: (await readOverview(host, nowMs))?.backups,
    slurmHealth: await readSlurmHealth(host),
    versions: await readRunningVersions(host),
    nowMs,
  };
}

/** Lists the facts that could not be read, for the report. */
export function unread(facts: HostFacts): readonly string[] {
  const wanted = ["units", "interfaces", "memory", "disks", "kernel"] as const;
  const { status, packetFilter, connections } = facts;
  const hasPeers = status !== undefined && isMember(status) && (status.mesh?.peers.length ?? 0) > 0;
  return [
    ...wanted.filter((name) => facts[name] === undefined),
    ...(packetFilter === undefined ? ["firewall rules"] : []),
    ...(facts.storage && !facts.storage.report ? ["storage"] : []),
    ...(hasPeers && connections === undefined ? ["connections"] : []),
  ];
}

async function queryBootstrap(
  host: Host,
  retryMs: number,
): Promise<Pick<HostFacts, "status" | "statusError" | "cluster">> {
  try {
    const api = await host.api();
    const status = await api.status();
    const isMember = status.clusterId !== undefined;
    const cluster = () => api.cluster().catch(() => undefined);
    const isHealthy = (seen: ClusterStatus | undefined) =>
      seen?.controlPlane.voters.every(({ healthy }) => healthy) === true;
    return {
      status,
      statusError: undefined,
      cluster: isMember ? await retryUnhealthy(cluster, isHealthy, retryMs) : undefined,
    };
  } catch (error) {
    const statusError = error instanceof Error ? error.message : String(error);
    return { status: undefined, statusError, cluster: undefined };
  }
}

async function gatherUnits(host: Host): Promise<readonly UnitFacts[] | undefined> {
  const properties = "--property=Id,LoadState,ActiveState,SubState,Result";
  const text = await readFrom(host, ["systemctl", "show", properties, ...UNITS]);
  if (text === undefined) return undefined;
  return Promise.all(
    parseUnits(text).map(async (unit) => {
      if (unit.activeState === "active") return unit;
      const argv = [
        "journalctl",
        `--unit=${unit.name}`,
        "--lines=1",
        "--output=cat",
        "--no-pager",
        "--quiet",
      ];
      const lastLine = (await readFrom(host, argv))?.trim();
      return lastLine === undefined || lastLine === "" ? unit : { ...unit, lastLine };
    }),
  );
}

async function gatherInterfaces(host: Host, used: readonly string[]): Promise<HostFacts["interfaces"]> {
  const [text, wirelessList] = await Promise.all([
    readFrom(host, ["ip", "-json", "-details", "address"]),
    // The kernel's list of wireless interfaces. Its first two lines are headings.
    readFrom(host, ["cat", "/proc/net/wireless"]),
  ]);
  const wireless = [...(wirelessList ?? "").matchAll(/^\s*(\S+):/gm)].map(([, name = ""]) => name);
  return text === undefined ? undefined : parseInterfaces(text, { wireless, used });
}

async function gatherKernel(host: Host): Promise<HostFacts["kernel"]> {
  const [filesystems, v1, v2, there] = await Promise.all([
    readFrom(host, ["cat", "/proc/filesystems"]),
    readFrom(host, ["cat", "/proc/cgroups"]),
    readFrom(host, ["cat", "/sys/fs/cgroup/cgroup.controllers"]),
    readFrom(host, ["ls", "-d", ...Object.values(KERNEL)], true),
  ]);
  if (filesystems === undefined || there === undefined) return undefined;
  const paths = there.split("\n");
  return {
    hasOverlay: /\toverlay$/m.test(filesystems),
    hasTun: paths.includes(KERNEL.tun),
    hasWireGuard: paths.includes(KERNEL.wireGuard),
    hasBridgeFilter: paths.includes(KERNEL.bridgeFilter),
    cgroupControllers: parseControllers(v1 ?? "", v2 ?? ""),
  };
}

async function gatherClock(host: Host): Promise<HostFacts["clock"]> {
  const [tracking, first] = await Promise.all([
    readFrom(host, ["chronyc", "-n", "-c", "tracking"], true),
    readFrom(host, ["cat", "/proc/1/status"]),
  ]);
  const bounding = /^CapBnd:\s*([0-9a-f]+)$/m.exec(first ?? "")?.[1] ?? "0";
  const canSetClock = ((BigInt(`0x${bounding}`) >> CAP_SYS_TIME) & 1n) === 1n;
  return { tracking: parseTracking(tracking ?? ""), canSetClock };
}

async function gatherCertificates(host: Host): Promise<readonly CertificateFacts[]> {
  const found = await Promise.all(
    CERTIFICATES.map(async (path) => {
      const pem = await readFrom(host, ["cat", path]);
      return pem === undefined ? [] : parseCertificate(path, pem);
    }),
  );
  return found.flat();
}

/** Parses the first certificate of a file. Returns an empty list if it has none. */
export function parseCertificate(path: string, pem: string): readonly CertificateFacts[] {
  const first = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/.exec(pem)?.[0];
  if (first === undefined) return [];
  const { validFrom, validTo } = new X509Certificate(first);
  return [{ path, validFrom: Date.parse(validFrom), validTo: Date.parse(validTo) }];
}

async function queryApi(host: Host, retryMs: number): Promise<HostFacts["api"]> {
  const kubeconfig = await kubeletKubeconfig(host);
  if ((await readFrom(host, ["ls", kubeconfig])) === undefined) return undefined;
  const argv = ["kubectl", `--kubeconfig=${kubeconfig}`, "--request-timeout=4s", "get", "--raw=/readyz"];
  const check = async () => {
    const { exitCode, stdout, stderr } = await host.capture(argv);
    const response = (exitCode === 0 ? stdout : stderr).trim().split("\n").at(-1) ?? "";
    return { isReady: exitCode === 0 && stdout.trim() === "ok", response };
  };
  return retryUnhealthy(check, ({ isReady }) => isReady, retryMs);
}

/** Retries an unhealthy result twice, so that a briefly overloaded node is not reported as faulty. */
async function retryUnhealthy<T>(
  check: () => Promise<T>,
  isHealthy: (seen: T) => boolean,
  retryMs: number,
): Promise<T> {
  let seen = await check();
  for (let again = 0; again < 2 && !isHealthy(seen); again += 1) {
    await delay(retryMs);
    seen = await check();
  }
  return seen;
}
