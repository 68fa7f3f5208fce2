import type { ClusterConfigFile } from "@cluster-os/api";
import type { FirewallDriver } from "@cluster-os/firewall/drivers";
import type { NodeKeys } from "@cluster-os/identity/drivers";
import type { Distribution } from "@cluster-os/kubernetes";
import type { Ping } from "@cluster-os/mesh";
import type { LinkDriver } from "@cluster-os/mesh/drivers";
import type { Clock, Logger, Rng } from "@cluster-os/std";
import type { ClusterSettings } from "./cluster-settings.ts";
import type { FirewallEvents } from "./firewall/events.ts";
import type { FirewallFacts } from "./firewall/firewall-wish.ts";
import type { HostNames } from "./host/host-name.ts";
import type { MachineCapabilities } from "./host/machine.ts";
import type { MeshInterface } from "./mesh/interface.ts";
import type { Settings } from "./settings.ts";
import type { Steps } from "./steps.ts";
import type { Chrony } from "./time/time-controller.ts";

/** Everything of the machine that bootstrap touches, chosen in main.ts. */
export interface DaemonOptions {
  readonly settings: Settings;
  readonly config: ClusterConfigFile;
  /** What all machines share. */
  readonly clusterSettings: ClusterSettings;
  readonly keys: NodeKeys;
  readonly capabilities: MachineCapabilities;
  readonly version: string;
  readonly names: Pick<HostNames, "keep">;
  readonly mesh: MeshInterface;
  readonly link: LinkDriver;
  /** Sends a packet to each mesh address. */
  readonly nudge: (addresses: readonly string[]) => Promise<void>;
  readonly ping: Ping;
  readonly chrony: Chrony;
  readonly firewall: {
    readonly driver: FirewallDriver;
    readonly readFacts: () => Promise<FirewallFacts>;
    readonly events?: FirewallEvents;
    readonly readMpiPeers?: () => Promise<readonly string[]>;
    readonly readFrontDoorPorts?: () => Promise<readonly string[]>;
  };
  /** The given file, read anew. */
  readonly readConfig: () => Promise<ClusterConfigFile>;
  /**
   * Called when this machine has left its cluster, or has begun to and failed: this process is of no more use, and only
   * after a failure is another one.
   */
  readonly onDeparture: (hasLeft: boolean) => void;
  /** Called when this machine's cluster has dissolved and all is ready for another one: that is another process's. */
  readonly onDissolution: () => void;
  readonly distribution: Distribution;
  readonly agent: { start(signal: AbortSignal): Promise<void>; stop(signal: AbortSignal): Promise<void> };
  /** Whether to run exporters and write the overview. Daemons that share a host, as in tests, must not. */
  readonly hasMonitoring?: boolean;
  readonly steps: Steps;
  readonly clock: Clock;
  readonly rng: Rng;
  readonly logger: Logger;
}
