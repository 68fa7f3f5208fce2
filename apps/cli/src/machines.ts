import type { Duplex, Readable } from "node:stream";
import type {
  AuditAnswer,
  ClusterStatus,
  FirewallReport,
  JoinKeyList,
  LeaveAnswer,
  LeaveRequest,
  RecoverAnswer,
  RecoverRequest,
  MemberList,
  NodeStatus,
  PendingNodeEntry,
  ReleaseReport,
  ReleaseRequest,
  RevokeAnswer,
  RingKeyReport,
  SupportReportAnswer,
  UpgradeReport,
  UpgradeRequest,
} from "@cluster-os/api";
import type { LanSettings } from "@cluster-os/lab";

/** What a machine's bootstrap answers. */
export interface LocalApi {
  status(signal?: AbortSignal): Promise<NodeStatus>;
  cluster(signal?: AbortSignal): Promise<ClusterStatus>;
  members(signal?: AbortSignal): Promise<MemberList>;
  firewall(signal?: AbortSignal): Promise<FirewallReport>;
  ringKeys(signal?: AbortSignal): Promise<RingKeyReport>;
  rotateRingKey(signal?: AbortSignal): Promise<RingKeyReport>;
  leave(request?: LeaveRequest, signal?: AbortSignal): Promise<LeaveAnswer>;
  recover(request: RecoverRequest, signal?: AbortSignal): Promise<RecoverAnswer>;
  upgrade(signal?: AbortSignal): Promise<UpgradeReport>;
  upgradeKubernetes(request: UpgradeRequest, signal?: AbortSignal): Promise<UpgradeReport>;
  release(signal?: AbortSignal): Promise<ReleaseReport>;
  upgradeRelease(request: ReleaseRequest, signal?: AbortSignal): Promise<ReleaseReport>;
  cancelRelease(signal?: AbortSignal): Promise<ReleaseReport>;
  revoke(node: string, signal?: AbortSignal): Promise<RevokeAnswer>;
  pending(signal?: AbortSignal): Promise<readonly PendingNodeEntry[]>;
  approve(node: string, signal?: AbortSignal): Promise<PendingNodeEntry>;
  joinKeys(signal?: AbortSignal): Promise<JoinKeyList>;
  rotateJoinKey(signal?: AbortSignal): Promise<JoinKeyList>;
  supportReport(node: string, signal?: AbortSignal): Promise<SupportReportAnswer>;
  audit(signal?: AbortSignal): Promise<AuditAnswer>;
}

export interface RunOptions {
  /** Variables for the command. Never secrets: anybody on the machine reads them. */
  readonly env?: Readonly<Record<string, string>>;
  /** Standard input of a captured command. */
  readonly input?: string | Readable;
}

export interface Captured {
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** A machine that commands talk to. */
export interface Machine {
  /** "m1" in a lab. */
  readonly name: string;
  isRunning(): Promise<boolean>;
  /** Why it does nothing any more although it has power; undefined of one that is well, or off. */
  fault?(): Promise<string | undefined>;
  /** Its local API; throws if the machine is off. */
  api(): Promise<LocalApi>;
  /** Runs a program on this process's terminal and gives its exit code. */
  run(argv: readonly string[], options?: RunOptions): Promise<number>;
  /** Runs a program and gives what it wrote. */
  capture(argv: readonly string[], options?: RunOptions): Promise<Captured>;
}

export interface LogChoice {
  /** Only this unit's lines, as journalctl matches units; everything if left out. */
  readonly unit?: string;
  readonly lines?: number;
  readonly follow: boolean;
}

/** A machine that this host can switch on and off. */
export interface LabMachine extends Machine {
  readonly number: number;
  /** The node name it had when it last wrote a log: for machines that are off. */
  lastNodeName(): Promise<string | undefined>;
  /** Connects `socket` to a loopback port of the machine. Resolves when the connection has ended. */
  connect(port: number, socket: Duplex): Promise<void>;
  kill(): Promise<void>;
  start(): Promise<void>;
  /** What of it is on this host, and how to get at it by hand: names and values. */
  places(): Promise<readonly { readonly name: string; readonly value: string }[]>;
  /** Writes its journal to standard output; gives journalctl's exit code. */
  logs(choice: LogChoice): Promise<number>;
}

export interface LabUpOptions {
  readonly driver: LabDriver;
  readonly nodes: number;
  /** The text of every machine's /etc/cluster-os/cluster-os.yaml. */
  readonly config: string;
  /** Adds a router and a laptop. Without it, nodes have only IPv6 link-local addresses. */
  readonly lan?: LanSettings;
  /** The feature packages to install: "all", "none", or names separated by commas. */
  readonly features?: string;
  /** Hears what was done, when it is done. */
  readonly onStep: (what: string) => void;
}

/** What machines of a lab are: containers on this host's kernel, or emulated computers with kernels of their own. */
export type LabDriver = "nspawn" | "qemu";

/** The lab of this host, up or not. */
export interface LabControl {
  /** What `up` boots unless it is told. */
  readonly defaultDriver: LabDriver;
  /** What the environment says of the time for which a lost server is waited for. */
  readonly failedServerGrace?: string;
  /** False in an installed package: on a node there is nothing to boot machines from. */
  readonly isPossible: boolean;
  /** None while it is down. */
  machines(): Promise<readonly LabMachine[]>;
  /** Builds what machines are made of where it is missing, and boots them. */
  up(options: LabUpOptions): Promise<readonly LabMachine[]>;
  /** Splits the network into groups of machines; those in no group are together in one more. */
  partition(groups: readonly (readonly number[])[]): Promise<void>;
  heal(): Promise<void>;
  /** Runs a program on the lab's laptop, on this terminal, and returns its exit code. */
  runOnLaptop(argv: readonly string[]): Promise<number>;
  /** The URL at which the lab's router serves a conda channel, if it does. */
  mirrorOf?(channel: string): Promise<string | undefined>;
  /** Says whether there was anything to end. */
  down(): Promise<boolean>;
}

/** What a machine was found to be: off, silent, or with a status. */
export interface Observation {
  readonly machine: string;
  readonly isRunning: boolean;
  /** Why it does nothing any more although it has power. */
  readonly fault?: string;
  /** Absent while its bootstrap does not answer. */
  readonly status: NodeStatus | undefined;
  /** Why there is no status, of a machine that runs. */
  readonly silence: string | undefined;
}
