import { generationOf } from "@cluster-os/admission";
import type { AutopilotStatus, ControlPlaneStatus, NodeStatus } from "@cluster-os/api";

interface Metric {
  readonly name: string;
  readonly help: string;
  readonly type: "gauge" | "counter";
  readonly samples: readonly { readonly labels?: Readonly<Record<string, string>>; readonly value: number }[];
}

/** Renders bootstrap's Prometheus metrics (text format 0.0.4). They contain no node names and no keys. */
export function renderMetrics(status: NodeStatus): string {
  const metrics = [
    ...memberMetrics(status),
    ...controlPlaneMetrics(status.controlPlane),
    ...ownMetrics(status),
  ];
  return metrics.map(render).join("");
}

function memberMetrics({ members }: NodeStatus): readonly Metric[] {
  const samples = Object.entries(members).map(([status, value]) => ({ labels: { status }, value }));
  return [gauge("members", "Number of admitted members, by state as seen from this node.", samples)];
}

function controlPlaneMetrics({ voters, learners, leader, autopilot }: ControlPlaneStatus): readonly Metric[] {
  return [
    one("voters", "Number of etcd voters.", voters.length),
    one(
      "voters_healthy",
      "Number of etcd voters that respond.",
      voters.filter(({ healthy }) => healthy).length,
    ),
    one("learners", "Number of etcd learners.", learners.length),
    one("has_leader", "Whether this node knows the etcd leader.", Number(leader !== undefined)),
    ...(autopilot ? autopilotMetrics(autopilot) : []),
  ];
}

/** Only ready servers have these. */
function autopilotMetrics({
  epoch,
  wanted,
  action,
  pause,
  held,
  isLeader,
}: AutopilotStatus): readonly Metric[] {
  return [
    one("roles_epoch", "The roles epoch, which increases with each change to the set of servers.", epoch),
    one("restore_generation", "Number of control plane recoveries.", generationOf(epoch)),
    one("autopilot_wanted_voters", "Desired number of voters for a cluster of this size.", wanted),
    one("autopilot_acts", "Whether autopilot has an action to perform now.", Number(action !== "nothing")),
    one("autopilot_paused", "Whether an administrator paused autopilot.", Number(pause !== undefined)),
    one(
      "autopilot_held",
      "Whether a server cannot be demoted because no node can replace it.",
      Number(held !== undefined),
    ),
    one("autopilot_leads", "Whether autopilot runs on this server.", Number(isLeader)),
  ];
}

function ownMetrics({ kubernetes, problems, counters }: NodeStatus): readonly Metric[] {
  // After a power cut, it would raise an alert for every node.
  const lasting = problems.filter(({ kind }) => kind !== "unclean-boot");
  const samples = Object.entries(counters).map(([what, value]) => ({ labels: { what }, value }));
  return [
    one(
      "kubernetes_ready",
      "Whether Kubernetes is ready on this node.",
      Number(kubernetes.state === "ready"),
    ),
    one("problems", "Current problems on this node; `cluster-os status` describes them.", lasting.length),
    { ...gauge("protocol_total", "Protocol events since bootstrap started.", samples), type: "counter" },
  ];
}

function one(name: string, help: string, value: number): Metric {
  return gauge(name, help, [{ value }]);
}

function gauge(name: string, help: string, samples: Metric["samples"]): Metric {
  return { name: `cluster_os_${name}`, help, type: "gauge", samples };
}

function render({ name, help, type, samples }: Metric): string {
  const lines = samples.map(({ labels = {}, value }) => {
    const pairs = Object.entries(labels).map(([label, text]) => `${label}=${JSON.stringify(text)}`);
    return `${name}${pairs.length === 0 ? "" : `{${pairs.join(",")}}`} ${value}\n`;
  });
  return `# HELP ${name} ${help}\n# TYPE ${name} ${type}\n${lines.join("")}`;
}
