import type { SoftwareEnvironmentObject } from "@cluster-os/api";
import type { Timeouts } from "@cluster-os/std";
import type { EnvironmentNode } from "./nodes.ts";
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

/** The input of every decision. Jobs and pods are undefined when they are unknown. */
export interface Observed {
  readonly environments: readonly Environment[];
  readonly settings: Settings;
  readonly nodes: readonly EnvironmentNode[];
  readonly jobs: Jobs | undefined;
  readonly pods: readonly HostPod[] | undefined;
  readonly bindings: readonly Binding[];
  /** Milliseconds of the wall clock. */
  readonly now: number;
  readonly timeouts: Timeouts;
}

/** Returns the environment of that name, unless it is deleted or being deleted. */
export function liveEnvironment({ environments }: Observed, name: string): Environment | undefined {
  return environments.find(
    ({ object: { metadata } }) => metadata.name === name && metadata.deletionTimestamp === undefined,
  );
}
