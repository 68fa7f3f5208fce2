import type { SlurmClusterSpec, SlurmClusterStatus, SlurmConfig } from "@cluster-os/api";
import { CONFINEMENT_DRAIN, confinesJobs, type SlurmNode, type DesiredDrain } from "@cluster-os/slurm";
import { hasSlurm, participatingNodes, type NodeInfo } from "./node-info.ts";

type Mode = NonNullable<SlurmClusterSpec["jobConfinement"]>;

export interface ConfinementObserved {
  readonly desired: Mode | undefined;
  /** The configuration that is currently published to the nodes. */
  readonly published: Pick<SlurmConfig, "hash" | "files"> | undefined;
  readonly status: SlurmClusterStatus | undefined;
  readonly nodeInfos: readonly NodeInfo[];
  readonly nodes: readonly SlurmNode[];
  /** The controller's node. */
  readonly holder: string | undefined;
}

export interface ConfinementPlan {
  /** The mode of the next configuration. */
  readonly render: Mode;
  readonly status: NonNullable<SlurmClusterStatus["jobConfinement"]>;
  readonly drainsAll: boolean;
}

const NAMES_SHOWN = 8;
const LOADING = "slurmctld to load the new configuration";

/**
 * SLURM's process tracking and a node's topology must not change under a running job. So a switch drains all nodes, changes the
 * configuration once the last job has ended, and keeps the drains until slurmctld has loaded it.
 */
export function planConfinement(observed: ConfinementObserved): ConfinementPlan {
  const { published, status, nodeInfos, holder } = observed;
  const current = publishedMode(observed);
  const { desired = current } = observed;
  const controller = nodeInfos.find(({ name }) => name === holder)?.slurm;
  const isLoaded = holder === undefined || controller?.configHash === published?.hash;
  const mode = isLoaded ? current : (status?.jobConfinement?.mode ?? current);
  const waiting = (waitingFor: string, render = current): ConfinementPlan => ({
    render,
    status: { mode, waitingFor },
    drainsAll: true,
  });
  if (desired === current)
    return mode === current ? { render: current, status: { mode }, drainsAll: false } : waiting(LOADING);
  const outdated = desired === "Enabled" ? outdatedNodes(observed).slice(0, NAMES_SHOWN) : [];
  if (outdated.length > 0) return { ...waiting(`the upgrade of ${outdated.join(", ")}`), drainsAll: false };
  return isIdle(observed) ? waiting(LOADING, desired) : waiting("running jobs to end");
}

/** The status stands in for a ConfigMap that was deleted. Only a cluster that never had a configuration is new. */
function publishedMode({ published, status, desired }: ConfinementObserved): Mode {
  if (published) return confinesJobs(published.files) ? "Enabled" : "Disabled";
  return status?.jobConfinement?.mode ?? (status?.config ? "Disabled" : (desired ?? "Enabled"));
}

/** Nodes of release 0.1.0 report no topology, and would not limit the total of confined jobs. */
function outdatedNodes({ nodeInfos, nodes, holder }: ConfinementObserved): readonly string[] {
  const outdated = new Set(nodes.filter(({ topology }) => !topology).map(({ name }) => name));
  return participatingNodes(nodeInfos, holder)
    .filter((node) => hasSlurm(node) && !node.isGone && outdated.has(node.name))
    .map(({ name }) => name);
}

/** No job runs, and none can start. The drains also show a job that started just after the jobs were counted. */
function isIdle({ nodeInfos, holder }: ConfinementObserved): boolean {
  if (holder === undefined) return !nodeInfos.some(hasSlurm);
  const { jobs, nodes, drains = [] } = nodeInfos.find(({ name }) => name === holder)?.slurm?.controller ?? {};
  const emptied = drains.filter(({ drained }) => drained).length;
  return jobs?.running === 0 && nodes?.available === 0 && emptied >= nodes.drained;
}

/** The part of the status that a switch affects. A node's other drain reason comes first. */
export function withSwitchDrains(
  plan: ConfinementPlan | undefined,
  drains: readonly DesiredDrain[],
  members: readonly NodeInfo[],
): Pick<SlurmClusterStatus, "drains" | "jobConfinement"> {
  const drained = new Set(drains.map(({ node }) => node));
  const others = plan?.drainsAll === true ? members.filter(({ name }) => !drained.has(name)) : [];
  return {
    ...(plan && { jobConfinement: plan.status }),
    drains: [...drains, ...others.map(({ name }) => ({ node: name, reason: CONFINEMENT_DRAIN }))],
  };
}
