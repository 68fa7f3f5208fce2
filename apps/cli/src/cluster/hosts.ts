import type { Duplex, Readable } from "node:stream";
import type { NodeStatus } from "@cluster-os/api";
import type { LocalApiClient } from "@cluster-os/api/drivers";
import type { KubeClient } from "@cluster-os/kube";

/** The local API of a node's bootstrap. */
export type LocalApi = Omit<LocalApiClient, "agentCertificate" | "openBackupDisk">;

export interface RunOptions {
  /**
   * Environment variables for the command. Never put secrets here, because any user on the host can read
   * them.
   */
  readonly env?: Readonly<Record<string, string>>;
  /** Standard input of a captured command. */
  readonly input?: string | Readable;
}

export interface Captured {
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;
}

export interface KubeAccess {
  /** A path on the host. */
  readonly kubeconfig: string;
  /** The timeout of one request, on ordinary hardware. */
  readonly timeoutMs: number;
}

/** The target of a command: a lab machine or the local host. */
export interface Host {
  /** "m1" in a lab. */
  readonly name: string;
  isRunning(): Promise<boolean>;
  /** Why the host has halted although it has power. Undefined if it is healthy or off. */
  fault?(): Promise<string | undefined>;
  /** Returns its local API. Throws if the host is off. */
  api(): Promise<LocalApi>;
  /** Returns a client that reaches the Kubernetes API from this host. It needs no disposal. */
  kubernetes(access: KubeAccess): Promise<KubeClient>;
  /** Runs a command on this process's terminal and returns its exit code. */
  run(argv: readonly string[], options?: RunOptions): Promise<number>;
  /** Runs a command and captures its output. */
  capture(argv: readonly string[], options?: RunOptions): Promise<Captured>;
}

export interface LogChoice {
  /** A journalctl unit pattern. Defaults to all units. */
  readonly unit?: string;
  readonly lines?: number;
  readonly follow: boolean;
}

/** A machine that this host can power on and off. */
export interface LabMachine extends Host {
  readonly number: number;
  /** The node name in its last log line, for machines that are off. */
  lastNodeName(): Promise<string | undefined>;
  /** Connects `socket` to a loopback port of the machine. Resolves when the connection has ended. */
  connect(port: number, socket: Duplex): Promise<void>;
  kill(): Promise<void>;
  start(): Promise<void>;
  /** Its processes, files and access details on this host, as names and values. */
  resources(): Promise<readonly { readonly name: string; readonly value: string }[]>;
  /** Writes its journal to standard output, and returns journalctl's exit code. */
  logs(choice: LogChoice): Promise<number>;
}

/** This host's lab, as the commands that also run on nodes see it. */
export interface LabView {
  /** False in an installed package, which does not contain the lab. */
  readonly isPossible: boolean;
  /** Empty while the lab is down. */
  machines(): Promise<readonly LabMachine[]>;
}

/** A host's observed state: off, unresponsive, or with a status. */
export interface Observation {
  readonly machine: string;
  readonly isRunning: boolean;
  /** Why the host has halted although it has power. */
  readonly fault?: string;
  /** Undefined while its bootstrap does not respond. */
  readonly status: NodeStatus | undefined;
  /** Why a running host's status could not be read. */
  readonly statusError: string | undefined;
}
