import type { FRONT_DOOR_UNIT, INGRESS_UNIT, MDNS_UNIT } from "@cluster-os/api";
import type { UnitState } from "@cluster-os/host";
import type { Trigger } from "@cluster-os/reconcile";

export type DoorUnit = typeof FRONT_DOOR_UNIT | typeof INGRESS_UNIT | typeof MDNS_UNIT;

/** What the role needs of the node. Files are named within its run directory. */
export interface JupyterHost {
  unitChanged(unit: DoorUnit): Trigger;
  fileChanged(name: string): Trigger;
  unitState(unit: DoorUnit, signal: AbortSignal): Promise<UnitState>;
  /** Waits for the result, and rejects if it is a failure. */
  controlUnit(
    verb: "start" | "restart" | "reload" | "stop",
    unit: DoorUnit,
    signal: AbortSignal,
  ): Promise<void>;
  /** The command line of a unit's main process. Empty if there is none. */
  processTitle(unit: DoorUnit, signal: AbortSignal): Promise<string>;
  listeningPorts(): Promise<readonly number[]>;
  /** Whether a TCP connection succeeds. */
  canConnect(address: string, port: number, timeoutMs: number): Promise<boolean>;
  read(name: string): Promise<string | undefined>;
  /** Only root can read the file. */
  write(name: string, content: string): Promise<void>;
  remove(name: string): Promise<void>;
}
