/** What the status screen knows about its node. Its only secret is the setup code. */
import type { ClusterOverview, JupyterConsole, NodeStatus } from "@cluster-os/api";
import type { ConfigProblem } from "@cluster-os/config";
import type { Timeouts } from "@cluster-os/std";

/** A physical network interface. */
export interface Nic {
  /** On a VLAN, the name and the addresses are those of the VLAN's interface. */
  readonly name: string;
  readonly mac: string;
  readonly isWifi: boolean;
  /** Whether a cable is plugged in, or the WiFi network is joined. */
  readonly hasLink: boolean;
  readonly addresses: readonly string[];
}

/** Why no WiFi NIC has joined the configured network. */
export type WifiFailure = "switched-off" | "not-found" | "wrong-key" | "refused" | "connecting";

export type Bootstrap =
  | { readonly state: "running"; readonly status: NodeStatus }
  | { readonly state: "left" | "unresponsive" }
  /** `error` is the message with which it last exited. */
  | { readonly state: "stopped"; readonly error?: string };

export interface Readiness {
  readonly isReady: boolean;
  /** Why not. */
  readonly message?: string | undefined;
}

export interface Facts {
  readonly hostName: string;
  readonly bootstrap: Bootstrap;
  readonly nics: readonly Nic[];
  /** Whether the boot is so recent that a NIC, a link or an address may still be on its way. */
  readonly isNetworkStarting: boolean;
  /** The message about network settings that were undone, if there are any. */
  readonly undoneNetwork?: string | undefined;
  readonly wifi?: { readonly ssid: string; readonly failure?: WifiFailure };
  /** The condition Ready of the node's ClusterNode. */
  readonly clusterNode?: Readiness;
  /** Absent if the node does not use shared storage. */
  readonly sharedHome?: Readiness;
  /** Absent unless the node has NVIDIA cards and none has a driver. */
  readonly gpuAdvice?: string | undefined;
  /** Whether the config file names the only cluster to join. Such a node creates none. */
  readonly isJoinOnly: boolean;
  readonly configProblems: readonly ConfigProblem[];
  /** Whether tty2 offers a root shell without a password. */
  readonly isRescueShellOpen: boolean;
  /** Absent while the cluster has no JupyterHub. */
  readonly jupyter?: JupyterConsole;
  readonly overview?: ClusterOverview;
  readonly timeouts: Timeouts;
}
