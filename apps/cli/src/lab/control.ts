import type { DriverName, LanSettings } from "@cluster-os/lab";
import type { Context } from "../cluster/context.ts";
import type { LabMachine, LabView } from "../cluster/hosts.ts";
import type { Command } from "../command-line/command.ts";

export interface LabContext extends Context {
  readonly lab: LabControl;
}

export type LabCommand = Command<LabContext>;

export interface LabUpOptions {
  readonly driver: LabDriver;
  readonly nodes: number;
  /** The text of every machine's /etc/cluster-os/cluster-os.yaml. */
  readonly config: string;
  /** Adds a router and a laptop. Without it, nodes have only IPv6 link-local addresses. */
  readonly lan?: LanSettings;
  /** A bridge of this host to connect the machines to, instead of `lan`. */
  readonly bridge?: string;
  /** The feature packages to install: "all", "none", or names separated by commas. */
  readonly features?: string;
  /** The bytes of shared storage on each machine. */
  readonly storageSizes?: readonly number[];
  /** Called after each completed step. */
  readonly onStep: (what: string) => void;
}

/** The kind of lab machines: containers on this host's kernel, or virtual machines with their own. */
export type LabDriver = DriverName;

/** This host's lab, which may be up or down. */
export interface LabControl extends LabView {
  /** The driver that `up` uses without --driver. */
  readonly defaultDriver: LabDriver;
  /** The default for --failed-server-grace, from the environment. */
  readonly failedServerGrace?: string;
  /** The `timeoutScale` that a cluster on this driver's machines needs. */
  timeoutScale(driver: LabDriver): number;
  /** Builds any missing artifacts and boots the machines. */
  up(options: LabUpOptions): Promise<readonly LabMachine[]>;
  /** Splits the network into groups of machines. Unlisted machines form one more group. */
  partition(groups: readonly (readonly number[])[]): Promise<void>;
  heal(): Promise<void>;
  /** Runs a program on the lab's laptop, on this terminal, and returns its exit code. */
  runOnLaptop(argv: readonly string[]): Promise<number>;
  /** The URL at which the lab's router serves a conda channel, if it does. */
  mirrorOf?(channel: string): Promise<string | undefined>;
  /** Returns whether there was anything to stop. */
  down(): Promise<boolean>;
}
