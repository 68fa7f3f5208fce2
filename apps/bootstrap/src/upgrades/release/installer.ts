import type { PackageChange } from "@cluster-os/api";
import type { Download } from "./packages/download.ts";
import type { Update } from "./protocol.ts";

/** The path of a bundle, or packages from apt sources. */
export type PackageSource = string | Download;

/** What the rollout needs from a node's package management. Every error reports what failed and what to do. */
export interface ReleaseInstaller {
  /** The installed version of the package cluster-os. */
  version(): Promise<string>;
  /** Finds the updates in apt sources, and downloads them unless it is a dry run. Throws unless every index could be read. */
  download(apt: Update["apt"]): Promise<Download>;
  /**
   * Changes nothing. Throws for a damaged bundle, a bad signature, a downgrade, another architecture or Kubernetes distribution,
   * too little disk space, or missing packages to roll back to.
   */
  check(source: PackageSource, options: { readonly debian: boolean }): Promise<BundleCheck>;
  /**
   * Arms the rollback, then installs outside bootstrap's process, and reboots if `check` requires it. Resolves once `attempt` returns
   * this ID.
   */
  start(source: PackageSource, options: InstallOptions): Promise<void>;
  /** The latest attempt. It is stored on disk, and cheap to read. */
  attempt(): Promise<InstallAttempt | undefined>;
  /** Ends a trial: disarms the rollback, and makes a new kernel the default. Throws if a rollback has started. */
  confirm(): Promise<void>;
  /** When Debian's packages were last found to be current, or else installed. In Unix milliseconds. */
  updatedAt(): Promise<number>;
  recordUpdate(): Promise<void>;
}

export interface BundleCheck {
  /** The bundle's version of Cluster-OS, or the installed one. */
  readonly version: string;
  /** The architectures for which the bundle has packages. Absent for a download. */
  readonly architectures?: readonly string[];
  /** Whether the bundle has nothing to install on this node. */
  readonly isCurrent: boolean;
  readonly needsReboot: boolean;
  readonly hasCeph: boolean;
  readonly changes: readonly PackageChange[];
  /** The names and versions of the offered packages that are not installed. */
  readonly heldBack: readonly string[];
}

export interface InstallOptions {
  /** Digits only. */
  readonly id: string;
  /** Whether to install the bundle's Debian updates and kernel too. */
  readonly debian: boolean;
  /** How long the trial may last before the node rolls back. */
  readonly timeoutSeconds: number;
}

export interface InstallAttempt {
  readonly id: string;
  /** `trial` starts after the installation and any reboot. `failed`: the rollback has finished, or was not possible. */
  readonly phase: "installing" | "trial" | "confirmed" | "rolling-back" | "failed";
  /** With `failed`: why, and whether the node has its previous packages again. */
  readonly reason?: string | undefined;
  /** With `trial`: why it must not be confirmed yet. */
  readonly problem?: string | undefined;
}
