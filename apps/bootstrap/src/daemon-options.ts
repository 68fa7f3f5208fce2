import type { ClusterConfigFile } from "@cluster-os/config";
import type { FirewallDriver } from "@cluster-os/firewall/drivers";
import type { NodeKeys } from "@cluster-os/identity/drivers";
import type { Distribution } from "@cluster-os/kubernetes";
import type { Ping } from "@cluster-os/mesh";
import type { LinkDriver } from "@cluster-os/mesh/drivers";
import type { Clock, Logger, Rng, Timeouts } from "@cluster-os/std";
import type { ClusterSettings } from "./cluster-settings.ts";
import type { FirewallEvents } from "./firewall/events.ts";
import type { FirewallFacts } from "./firewall/desired-firewall.ts";
import type { HostNames } from "./host/host-name.ts";
import type { HostCapabilities } from "./host/inventory.ts";
import type { LanDriver } from "./lan/table.ts";
import type { MeshInterface } from "./mesh/interface.ts";
import type { Settings } from "./settings.ts";
import type { PowerHost } from "./shutdown/host.ts";
import type { Steps } from "./steps.ts";
import type { Chrony } from "./time/time-controller.ts";

/** The daemon's configuration and its drivers for the host, chosen in main.ts. */
export interface DaemonOptions {
  readonly settings: Settings;
  readonly config: ClusterConfigFile;
  /** The cluster-wide settings. */
  readonly clusterSettings: ClusterSettings;
  readonly keys: NodeKeys;
  readonly capabilities: HostCapabilities;
  readonly version: string;
  readonly names: Pick<HostNames, "reconcile">;
  readonly mesh: MeshInterface;
  readonly link: LinkDriver;
  /** Sends a packet to each mesh address. */
  readonly nudge: (addresses: readonly string[]) => Promise<void>;
  readonly ping: Ping;
  readonly chrony: Chrony;
  readonly firewall: {
    readonly driver: FirewallDriver;
    /** Manages the table that translates LAN addresses. */
    readonly lanDriver?: LanDriver;
    readonly readFacts: () => Promise<FirewallFacts>;
    readonly events?: FirewallEvents;
    readonly readMpiPeers?: () => Promise<readonly string[]>;
    readonly readFrontDoorPorts?: () => Promise<readonly string[]>;
    readonly readNetbootPorts?: () => Promise<readonly string[]>;
  };
  /** Reads the config file again. */
  readonly readConfig: () => Promise<ClusterConfigFile>;
  /**
   * Called when this node has left its cluster, or a started departure has failed. The process must then exit, and is restarted
   * only after a failure.
   */
  readonly onDeparture: (hasLeft: boolean) => void;
  /** Called when this node's cluster has merged into another and its state is cleared. A new process joins the next cluster. */
  readonly onMerged: () => void;
  readonly distribution: Distribution;
  readonly agent: { start(signal: AbortSignal): Promise<void>; stop(signal: AbortSignal): Promise<void> };
  /** Whether to run exporters and write the overview. Daemons that share a host, as in tests, must not. */
  readonly hasMonitoring?: boolean;
  /** Absent for daemons that share a host. */
  readonly power?: PowerHost;
  readonly steps: Steps;
  readonly timeouts: Timeouts;
  readonly clock: Clock;
  readonly rng: Rng;
  readonly logger: Logger;
}
