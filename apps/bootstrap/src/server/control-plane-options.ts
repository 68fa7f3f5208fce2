import type { ConfigUser } from "@cluster-os/config";
import type { NodeId } from "@cluster-os/identity";
import type { Distribution } from "@cluster-os/kubernetes";
import type { Clock, Logger, Rng, Timeouts } from "@cluster-os/std";
import type { ClusterSettings } from "../cluster-settings.ts";
import type { View } from "../view.ts";
import type { AutopilotOptions } from "./autopilot/autopilot.ts";
import type { Trust } from "./admission/admission-service.ts";
import type { OtherClusters } from "./merge/controller.ts";

export interface ControlPlaneOptions {
  readonly distribution: Distribution;
  readonly view: View;
  readonly self: NodeId;
  /** Path of this server's own kubeconfig (mode 0600). */
  readonly kubeconfigPath: string;
  /** Path of the manifests that the package installs into the cluster. */
  readonly manifestsPath: string;
  /** Whether this node runs an upgrade that is not confirmed. */
  readonly mayRollBack: () => Promise<boolean>;
  /** Whether this node's API server is ready. */
  readonly isReady: () => boolean;
  /** The nodes that may still return after a start of the whole cluster. */
  readonly awaited?: () => readonly NodeId[];
  /** Requests that a member register its Kubernetes Node again. */
  readonly requestRegistration: (nodeId: NodeId) => Promise<void>;
  readonly trust: Trust;
  readonly settings: ClusterSettings;
  /** The `users` of the config file. */
  readonly users?: readonly ConfigUser[] | undefined;
  readonly otherClusters: OtherClusters;
  readonly timeouts: Timeouts;
  /** Autopilot's inputs, and the function that publishes its decisions. */
  readonly autopilot: Omit<
    AutopilotOptions,
    "removeDeadMember" | "onChange" | "record" | "timeouts" | "clock" | "logger"
  >;
  readonly clock: Clock;
  readonly rng: Rng;
  readonly logger: Logger;
}
