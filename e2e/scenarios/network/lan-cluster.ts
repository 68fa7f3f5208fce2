import type { Lab } from "@cluster-os/lab";
import type { LabNode } from "../../support/machines.ts";

/** The cluster of lan.test.ts, as its parts see it. The nodes are known only once a test runs. */
export interface LanCluster {
  readonly lab: Lab;
  readonly nodes: () => readonly LabNode[];
  /** The node on machine m1, m2 or m3. */
  readonly node: (number: number) => LabNode;
}
