import type { Condition } from "@cluster-os/api";

export type FrontDoorCondition = Pick<Condition, "type" | "status" | "reason" | "message">;

/** The front door's part of the JupyterHub's status. */
export interface FrontDoorReport {
  readonly url: string;
  readonly caFingerprint?: string;
  readonly conditions: readonly FrontDoorCondition[];
}

export interface FrontDoorReporter {
  /** Undefined before the first pass, and while there is no JupyterHub. */
  readonly report: FrontDoorReport | undefined;
  onChange(listener: () => void): void;
}
