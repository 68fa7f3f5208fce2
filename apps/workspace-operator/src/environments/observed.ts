import type { Architecture, SoftwareEnvironmentObject } from "@cluster-os/api";
import type { Timeouts } from "@cluster-os/std";
import type { EnvironmentNode } from "./nodes.ts";
import type { EnvironmentRecord } from "./records.ts";
import type { Settings, Source } from "./source.ts";
import type { HostPod, Jobs } from "./usage.ts";

export interface Environment {
  readonly object: SoftwareEnvironmentObject;
  readonly source: Source;
}

/** A claim and the version to which it is bound. */
export interface Binding {
  readonly claim: string;
  readonly environment: string;
  readonly id: string;
}

/** Jobs and pods are undefined when they are unknown. */
interface Shared {
  readonly settings: Settings;
  readonly nodes: readonly EnvironmentNode[];
  readonly jobs: Jobs | undefined;
  readonly pods: readonly HostPod[] | undefined;
  readonly bindings: readonly Binding[];
  /** Milliseconds of the wall clock. */
  readonly now: number;
  readonly timeouts: Timeouts;
}

export interface ObservedCluster extends Shared {
  readonly objects: readonly SoftwareEnvironmentObject[];
  readonly sourceOf: (object: SoftwareEnvironmentObject, architecture: Architecture) => Source;
}

/** The input of every decision for one architecture. `nodes` has only its nodes. */
export interface Observed extends Shared {
  readonly architecture: Architecture;
  readonly environments: readonly Environment[];
  /** The architectures of the nodes that have the package cluster-os-environments. */
  readonly present: readonly Architecture[];
  /** The records of the other architectures. */
  readonly foreign: readonly EnvironmentRecord[];
}

/** Returns the environment of that name, unless it is deleted or being deleted. */
export function liveEnvironment({ environments }: Observed, name: string): Environment | undefined {
  return environments.find(
    ({ object: { metadata } }) => metadata.name === name && metadata.deletionTimestamp === undefined,
  );
}
