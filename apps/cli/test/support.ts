import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Readable, type Duplex } from "node:stream";
import {
  ENVIRONMENT_AGENT_PATH,
  JUPYTER_PACKAGE_PATH,
  STORAGE_AGENT_PATH,
  STORAGE_REPORT_PATH,
  type AuditResponse,
  type ClusterStatus,
  type FirewallReport,
  type JoinKeyList,
  type LeaveRequest,
  type RecoverResponse,
  type RecoverRequest,
  type MemberList,
  type NodeStatus,
  type PendingNodeEntry,
  type RevokeResponse,
  type GossipKeyReport,
  type ReleaseReport,
  type ReleaseRequest,
  type ShutdownReport,
  type ShutdownRequest,
  type UpgradeReport,
  type UpgradeRequest,
} from "@cluster-os/api";
import { KubeClient, type HttpCall } from "@cluster-os/kube";
import { DRIVERS, type DriverName } from "@cluster-os/lab";
import { seededRng } from "@cluster-os/std";
import { expect } from "chai";
import type { Captured, KubeAccess, LabMachine, LogChoice, Host } from "../src/cluster/hosts.ts";
import { parse } from "../src/command-line/parse.ts";
import { runCommandLine } from "../src/command-line/run.ts";
import { loadTree } from "../src/command-line/tree.ts";
import { readFileStart } from "../src/drivers/files.ts";
import { CHECKOUT_COMMANDS } from "../src/lab/commands.ts";
import type { LabContext, LabControl, LabUpOptions } from "../src/lab/control.ts";
import { printer, type Output } from "../src/output/printer.ts";

export const NAMES = ["n-aaaaaaaaaa", "n-bbbbbbbbbb", "n-cccccccccc"] as const;
export const NOW_MS = 1_700_000_000_000;

/** The body of an error response of the Kubernetes API. */
export function rejection(code: number, reason: string, message = "rejected"): object {
  return { kind: "Status", code, reason, message };
}

export const NOT_FOUND = rejection(404, "NotFound");

/** A machine whose responses a test configures. */
export class FakeMachine implements LabMachine {
  readonly name: string;
  readonly number: number;
  on = true;
  response: NodeStatus | Error;
  cluster: ClusterStatus = { nodes: [], controlPlane: { voters: [], learners: [] } };
  firewall: FirewallReport = { mode: "on", isInPlace: false, rules: [], changes: [], sshPorts: [22] };
  /** Its successive gossip key reports. */
  ringKeys: GossipKeyReport[] = [];
  polls = 0;
  /** The commands that ran here, each as one string. */
  readonly ran: string[] = [];
  exitCode = 0;
  recovery: RecoverResponse = { state: "3 of 3 voters are healthy", lost: [], isDone: false };
  /** Its successive reports on a Kubernetes upgrade. */
  upgrades: UpgradeReport[] = [];
  /** Its successive reports on an upgrade of Cluster-OS. Undefined is a failed request. */
  releases: (ReleaseReport | undefined)[] = [];
  /** Runs during `leave`, which completes when it resolves. */
  leaving: () => Promise<void> = () => Promise.resolve();
  captured: Captured = { exitCode: 1, stdout: "", stderr: "" };
  shutdown: ShutdownReport = { deadlineS: 300, nodes: NAMES.map((name) => ({ name, isServer: true })) };
  waiting: PendingNodeEntry[] = [];
  log: AuditResponse = { genesis: "", entries: [] };
  revoked: RevokeResponse = {
    name: NAMES[2],
    nodeId: `ed25519:${"c".repeat(64)}`,
    revokedAt: "2026-01-01T00:00:00.000Z",
    wasServer: false,
    retiredJoinKeys: [],
  };
  /** The report of storage-agent. Undefined: the package is not installed. */
  storageReport: object | undefined;
  /** The SharedFilesystem at each read; the last one repeats. An error is a failed connection. */
  filesystems: (object | Error)[] = [];
  /** Whether the package cluster-os-jupyter is installed. */
  hasJupyter = false;
  /** Whether the package cluster-os-environments is installed. */
  hasEnvironments = false;
  /** The output of commands, by prefix. Other commands return `captured`. */
  readonly outputs = new Map<string, string>();
  /** What the Kubernetes API returns, by the end of the path. */
  readonly objects = new Map<string, object>();

  constructor(number: number, response: NodeStatus | Error = nodeStatus(number)) {
    this.number = number;
    this.name = `m${number}`;
    this.response = response;
  }

  /** The responses to the next status requests. The last one, or `response`, then repeats. */
  readonly queuedResponses: (NodeStatus | Error)[] = [];

  isRunning = (): Promise<boolean> => Promise.resolve(this.on);
  api = () =>
    Promise.resolve({
      status: () => this.#status(),
      cluster: () => Promise.resolve(this.cluster),
      members: () => Promise.resolve(MEMBERS),
      firewall: () => Promise.resolve(this.firewall),
      ringKeys: () => Promise.resolve(this.ringKeys[Math.min(this.polls++, this.ringKeys.length - 1)]!),
      rotateRingKey: () => Promise.resolve(this.ringKeys[0]!),
      leave: (request?: LeaveRequest) => {
        this.ran.push(`leave ${JSON.stringify(request)}`);
        return this.leaving().then(() => ({ name: NAMES[this.number - 1] ?? "", clusterId: "c0ffee" }));
      },
      recover: (request: RecoverRequest) => {
        this.ran.push(`recover ${JSON.stringify(request)}`);
        return Promise.resolve(this.recovery);
      },
      release: () => this.#release(),
      upgradeRelease: (request: ReleaseRequest) => this.#release(JSON.stringify(request)),
      updateDebian: (request: object) => this.#release(JSON.stringify(request)),
      hosts: () => Promise.resolve({ state: "done" as const, nodes: [] }),
      retryHosts: () => Promise.reject(new Error("no rollout")),
      checkPackages: () => Promise.reject(new Error("no mirror")),
      debianAge: () => Promise.resolve({ nodes: [] }),
      cancelRelease: () => this.#release("cancel"),
      upgrade: () => this.#upgrade(),
      upgradeKubernetes: (request: UpgradeRequest) => {
        this.ran.push(`upgrade ${JSON.stringify(request)}`);
        return this.#upgrade();
      },
      shutdown: (request: ShutdownRequest) => {
        this.ran.push(`shutdown ${JSON.stringify(request)}`);
        return Promise.resolve(this.shutdown);
      },
      lastFlush: () => Promise.resolve({ unconfirmed: [] }),
      pending: () => Promise.resolve(this.waiting),
      approve: (node: string) => {
        this.ran.push(`approve ${node}`);
        return Promise.resolve(WAITING);
      },
      joinKeys: () => Promise.resolve(JOIN_KEYS),
      rotateJoinKey: () => Promise.resolve(JOIN_KEYS),
      testAlerts: () => Promise.reject(new Error("no receiver")),
      supportReport: () => Promise.reject(new Error("no report")),
      audit: () => Promise.resolve(this.log),
      revoke: (node: string) => {
        this.ran.push(`revoke ${node}`);
        return Promise.resolve(this.revoked);
      },
    });
  run = (argv: readonly string[]): Promise<number> => {
    this.ran.push(argv.join(" "));
    return Promise.resolve(this.exitCode);
  };
  capture = (argv: readonly string[]): Promise<Captured> => {
    if (argv.at(-1) === JUPYTER_PACKAGE_PATH)
      return Promise.resolve({
        exitCode: Number(!this.hasJupyter),
        stdout: JUPYTER_PACKAGE_PATH,
        stderr: "",
      });
    if (argv.at(-1) === ENVIRONMENT_AGENT_PATH)
      return Promise.resolve({
        exitCode: Number(!this.hasEnvironments),
        stdout: ENVIRONMENT_AGENT_PATH,
        stderr: "",
      });
    const storage = this.#storage(argv.at(-1) ?? "");
    if (storage !== undefined) return Promise.resolve(storage);
    this.ran.push(argv.join(" "));
    for (const [words, stdout] of this.outputs)
      if (argv.join(" ").startsWith(words)) return Promise.resolve({ exitCode: 0, stdout, stderr: "" });
    return Promise.resolve(this.captured);
  };
  kubernetes = (_access: KubeAccess): Promise<KubeClient> => {
    const open = (call: HttpCall) => {
      const body = this.respond(call);
      if (body instanceof Error) return Promise.reject(body);
      const head = {
        statusCode: (body as { code?: number }).code ?? 200,
        headers: { "content-type": "application/json" },
      };
      return Promise.resolve(Object.assign(Readable.from([Buffer.from(JSON.stringify(body))]), head));
    };
    const server = "https://api.example.org";
    return Promise.resolve(new KubeClient({ server }, { transport: { server, open, close: () => {} } }));
  };
  /** Plays the Kubernetes API. An error is a failed connection. Patches are recorded in `ran`, and fail with `exitCode`. */
  respond = ({ method, path, body }: HttpCall): object => {
    if (method === "PATCH") {
      this.ran.push(`patch ${path.split("/").slice(-2).join("/")} ${JSON.stringify(body)}`);
      return this.exitCode === 0 ? { metadata: { resourceVersion: "2" } } : rejection(403, "Forbidden");
    }
    if (path.endsWith("/sharedfilesystems/default"))
      return (this.filesystems.length > 1 ? this.filesystems.shift() : this.filesystems[0]) ?? NOT_FOUND;
    if (path.includes("/clusternodes/")) return { metadata: { resourceVersion: "1" } };
    return [...this.objects].find(([end]) => path.endsWith(end))?.[1] ?? NOT_FOUND;
  };
  lastNodeName = (): Promise<string | undefined> => Promise.resolve(NAMES[this.number - 1]);
  connect = (port: number, socket: Duplex): Promise<void> =>
    Promise.resolve(void socket.end(`${this.name}:${port}`));
  kill = (): Promise<void> => Promise.resolve(void (this.on = false));
  start = (): Promise<void> => Promise.resolve(void (this.on = true));
  /** The kernel's last message, if it has halted. */
  kernelMessage: string | undefined;
  fault = (): Promise<string | undefined> => Promise.resolve(this.kernelMessage);
  resources = () => Promise.resolve([{ name: "console", value: `/lab/${this.name}/console.log` }]);
  logs = (choice: LogChoice): Promise<number> =>
    Promise.resolve(void this.ran.push(JSON.stringify(choice))).then(() => 0);

  #storage(path: string): Captured | undefined {
    const respond = (stdout: string | undefined): Captured =>
      stdout === undefined ? { exitCode: 1, stdout: "", stderr: "" } : { exitCode: 0, stdout, stderr: "" };
    if (path === STORAGE_AGENT_PATH) return respond(this.storageReport && path);
    if (path === STORAGE_REPORT_PATH) return respond(JSON.stringify(this.storageReport));
    return undefined;
  }

  #release(...ran: readonly string[]): Promise<ReleaseReport> {
    this.ran.push(...ran);
    const report = this.releases.shift();
    return report ? Promise.resolve(report) : Promise.reject(new Error("bootstrap is restarting"));
  }

  /** Returns the next report. The last one repeats. */
  #upgrade(): Promise<UpgradeReport> {
    const report = this.upgrades.length > 1 ? this.upgrades.shift() : this.upgrades[0];
    return report ? Promise.resolve(report) : Promise.reject(new Error("bootstrap is restarting"));
  }

  #status(): Promise<NodeStatus> {
    this.response = this.queuedResponses.shift() ?? this.response;
    return this.response instanceof Error ? Promise.reject(this.response) : Promise.resolve(this.response);
  }
}

export const WAITING: PendingNodeEntry = {
  name: "n-dddddddddd",
  nodeId: `ed25519:${"d".repeat(64)}`,
  appliedAt: "2026-01-01T00:00:00.000Z",
  isApproved: false,
};

export const JOIN_KEYS: JoinKeyList = [
  { id: "a".repeat(16), joinKey: "bmV3", isRetired: false, isGiven: false },
  { id: "b".repeat(16), joinKey: "b2xk", isRetired: true, isGiven: true },
];

export class FakeLab implements LabControl {
  isPossible = true;
  readonly defaultDriver = "nspawn";
  readonly timeoutScale = (driver: DriverName) => DRIVERS[driver].timeoutScale({});
  present: readonly FakeMachine[];
  readonly booted: LabUpOptions[] = [];

  constructor(...machines: readonly FakeMachine[]) {
    this.present = machines;
  }

  machines = (): Promise<readonly LabMachine[]> => Promise.resolve(this.present);
  up = (options: LabUpOptions): Promise<readonly LabMachine[]> => {
    this.booted.push(options);
    options.onStep("checked this host");
    this.present = Array.from({ length: options.nodes }, (_, index) => new FakeMachine(index + 1));
    return Promise.resolve(this.present);
  };
  /** The partition's groups, or undefined without a partition. */
  groups: readonly (readonly number[])[] | undefined;
  partition = (groups: readonly (readonly number[])[]): Promise<void> =>
    Promise.resolve(void (this.groups = groups));
  heal = (): Promise<void> => Promise.resolve(void (this.groups = undefined));
  readonly ranOnLaptop: (readonly string[])[] = [];
  runOnLaptop = (argv: readonly string[]): Promise<number> => {
    this.ranOnLaptop.push(argv);
    return Promise.resolve(7);
  };
  down = (): Promise<boolean> => {
    const wasThere = this.present.length > 0;
    this.present = [];
    return Promise.resolve(wasThere);
  };
}

export interface CommandResult {
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** Runs a command line against a fake lab. The clock advances each time it is read. */
export async function type(
  line: string,
  {
    lab = new FakeLab(),
    localHost = absent(),
    isTerminal = false,
    secondsPerClockRead = 1,
    nowMs = NOW_MS,
    confirm = () => Promise.resolve(false),
  }: {
    lab?: LabControl;
    localHost?: Host;
    isTerminal?: boolean;
    secondsPerClockRead?: number;
    nowMs?: number;
    confirm?: (question: string) => Promise<boolean>;
  } = {},
): Promise<CommandResult> {
  const written = { stdout: "", stderr: "" };
  const output = (stream: "stdout" | "stderr"): Output => ({
    write: (text) => void (written[stream] += text),
    isTerminal,
    columns: 60,
  });
  let seconds = 0;
  const context: LabContext = {
    stdin: () => Readable.from([]),
    stdout: output("stdout"),
    stderr: output("stderr"),
    program: "cluster-os",
    version: "0.1.0",
    lab,
    localHost,
    readFile: readFileStart,
    confirm,
    clock: { now: () => (seconds += secondsPerClockRead) * 1000, wallTime: () => nowMs },
    rng: seededRng(7),
    pollMs: 1,
  };
  const exitCode = await runCommandLine(
    line.split(" ").filter((word) => word !== ""),
    context,
    CHECKOUT_COMMANDS,
  );
  return { exitCode, ...written };
}

/** Runs a command line with only a part of a context, and rejects with the command's error. */
export async function runIn(line: string, context: object): Promise<void> {
  const argv = line.split(" ");
  const { entry, ...input } = parse(await loadTree(CHECKOUT_COMMANDS, argv[0]), argv);
  const print = printer(input.flags["output"] === "json", (context as LabContext).stdout);
  await entry.run?.({ ...input, argv, print }, context as LabContext);
}

/** Compares with a file in test/golden; UPDATE_GOLDEN=1 writes it. */
export function expectGolden(name: string, actual: string): void {
  const path = join(import.meta.dirname, "golden", name);
  if (process.env["UPDATE_GOLDEN"] === "1") writeFileSync(path, actual);
  expect(actual).to.equal(readFileSync(path, "utf8"));
}

/** A healthy member of a cluster of three. */
export function nodeStatus(number: number, change: Partial<NodeStatus> = {}): NodeStatus {
  const others = [1, 2, 3].filter((other) => other !== number);
  return {
    name: NAMES[number - 1] ?? "",
    nodeId: `ed25519:${String(number).repeat(64)}`,
    version: "0.1.0",
    lifecycle: "serve",
    clusterId: "00112233445566778899aabbccddeeff",
    index: number,
    role: "server",
    roles: ["server"],
    address: `10.86.0.${number}`,
    underlayAddresses: ["fe80::1"],
    discovery: { interfaces: ["eth0"], candidates: 1, beaconsSent: 9, beaconsHeard: 7, unheardBy: 0 },
    epoch: 0,
    kubernetes: { state: "ready", epoch: 0 },
    members: { alive: 3, suspect: 0, failed: 0, left: 0 },
    controlPlane: { voters: voters(), learners: [], leader: NAMES[0] },
    mesh: {
      interface: "cos0",
      network: "10.86.0.0/16",
      implementation: "userspace",
      peers: others.map((other) => ({
        name: NAMES[other - 1] ?? "",
        address: `10.86.0.${other}`,
        isAlive: true,
        endpoint: `[fe80::${other}%eth0]:51820`,
        lastHandshakeMs: NOW_MS - 5_000 * other,
        rxBytes: 2048 * other,
        txBytes: 3 * 2 ** 20,
      })),
    },
    clockOffsets: [],
    problems: [],
    steps: [
      { name: "searching", atMs: 10 },
      { name: "admitted", atMs: 1500 },
    ],
    counters: {},
    ...change,
  };
}

/** The cluster of these three nodes, of which `failed` are unhealthy. */
export function clusterStatus(...failed: readonly number[]): ClusterStatus {
  return {
    clusterId: "00112233445566778899aabbccddeeff",
    nodes: [1, 2, 3].map((number) => ({
      index: number,
      name: NAMES[number - 1] ?? "",
      nodeId: `ed25519:${String(number).repeat(64)}`,
      address: `10.86.0.${number}`,
      roles: ["server"],
      status: failed.includes(number) ? ("failed" as const) : ("healthy" as const),
    })),
    controlPlane: {
      voters: voters(...failed),
      learners: [],
      leader: NAMES.find((_, index) => !failed.includes(index + 1)),
    },
  };
}

/** The status of a node that knows it was revoked. It keeps reporting its last view of the cluster. */
export function revoked(status: NodeStatus): NodeStatus {
  return { ...status, problems: [{ kind: "revoked", message: "this node was revoked" }] };
}

export const MEMBERS: MemberList = [
  {
    name: NAMES[0],
    node_id: `ed25519:${"1".repeat(64)}`,
    roles: ["server"],
    capabilities: { cpu: 16, ram: "64GB", gpu: false },
    status: "healthy",
  },
  {
    name: NAMES[1],
    node_id: `ed25519:${"2".repeat(64)}`,
    roles: [],
    capabilities: { cpu: 0, ram: "0GB", gpu: false },
    status: "removed",
  },
];

/** The list of ClusterNodes, of which the first `ready` are Ready. */
export function clusterNodes(ready: number): object {
  const items = NAMES.map((name, index) => ({
    metadata: { name },
    status: { conditions: [{ type: "Ready", status: index < ready ? "True" : "Unknown" }] },
  }));
  return { items };
}

function voters(...failed: readonly number[]) {
  return [1, 2, 3].map((index) => ({
    index,
    name: NAMES[index - 1] ?? "",
    healthy: !failed.includes(index),
  }));
}

/** A host that is not a node, so nothing listens on its socket. */
function absent(): Host {
  return new FakeMachine(0, new Error("bootstrap is not running on this host"));
}
