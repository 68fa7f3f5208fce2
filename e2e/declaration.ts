import type { ClusterSpec } from "@cluster-os/lab-cluster";

/** What a scenario needs. With `nodes: 0` it has no lab: it starts emulated PCs, containers or daemons itself. */
export interface Declaration extends Omit<ClusterSpec, "name" | "reuse"> {
  /** An estimate for two cores and the fastest suitable driver. */
  readonly minutes: number;
  /** The free space that it needs, without the guests' base disk. */
  readonly diskGib: number;
  /** The builds that it needs besides the packages, as stages of tools/run-tests. */
  readonly needs?: readonly ("images" | "release" | "arm64-image")[];
  /** A selector that includes it. `cluster` also includes `lab` and `resilience`. */
  readonly group?: "lab" | "resilience" | "cluster" | "long";
  /** Whether the full check also runs it on nodes with their own kernel. */
  readonly repeatOnGuests?: boolean;
}
