import type { Artifacts } from "../artifacts.ts";
import type { LabStore } from "../drivers/store.ts";
import type { Capability, MachineDriver } from "../machine-driver.ts";
import type { LabNames } from "../names.ts";
import type { HostNeeds } from "../preflight.ts";
import type { CgroupMode, LabState } from "../state.ts";

/** A script of the checkout, with its arguments. It builds an artifact, and with --path only prints where that is. */
export type Build = readonly [string, ...string[]];

/** One way to run machines. `A` is what it boots them from, and `S` is what a lab records about them. */
export interface Driver<A = Artifacts, S = LabState["make"]> {
  readonly capabilities: readonly Capability[];
  readonly defaultFeatures: "all" | "none";
  readonly needs: HostNeeds;
  /** The factor for a test's waits. */
  slowness(env: NodeJS.ProcessEnv): number;
  /** The lowest `timeoutScale` with which a cluster is stable. */
  timeoutScale(env: NodeJS.ProcessEnv): number;
  /** The memory that each machine reserves on the host. */
  memoryMib(env: NodeJS.ProcessEnv, features: readonly string[]): number;
  hasSlurm(env: NodeJS.ProcessEnv, features: readonly string[]): boolean;
  /** The base tree comes first. */
  builds(env: NodeJS.ProcessEnv): readonly Build[];
  artifacts(found: Found): A;
  /** Installs the packages into the machines' root. */
  prepare(artifacts: A, preparation: Preparation): Promise<Prepared<S>>;
  open(names: LabNames, store: LabStore, spec: S): MachineDriver;
}

/** A checkout's build outputs. */
export interface Found {
  readonly repository: string;
  readonly env: NodeJS.ProcessEnv;
  readonly cache: string;
  readonly features: readonly string[];
  readonly debs: readonly string[];
  /** The results of {@link Driver.builds}. */
  readonly built: readonly string[];
}

export interface Preparation {
  readonly cgroupMode: CgroupMode;
  /** Where the machines' disks will be. */
  readonly directory: string;
  readonly step: (what: string) => void;
}

export interface Prepared<S> {
  readonly spec: S;
  /** Whether each machine will store its own container images. */
  readonly copiesImages: boolean;
}
