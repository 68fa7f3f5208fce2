import { findCondition, SLURM_CLUSTER_CONDITIONS, type SlurmClusterStatus } from "@cluster-os/api";
import type { Observable, Sample } from "@cluster-os/kube/metrics";

/**
 * Exposes the SlurmCluster's status as Prometheus gauges. `status` returns the current status, or undefined on a standby replica.
 * Only the leader reports, so that sums over both replicas do not count twice.
 */
export function slurmMetrics(status: () => SlurmClusterStatus | undefined): readonly Observable[] {
  const gauge = (
    name: string,
    help: string,
    labelNames: readonly string[],
    samples: (now: SlurmClusterStatus) => readonly Sample[],
  ): Observable => ({
    name: `cluster_os_slurm_${name}`,
    help,
    labelNames,
    read: () => {
      const now = status();
      return now === undefined ? [] : samples(now);
    },
  });
  return [
    gauge("condition", "1 where a condition of the SlurmCluster is True.", ["condition"], conditions),
    gauge(
      "controller_epoch",
      "Number of controller elections (the controller epoch).",
      [],
      ({ activeController }) => one(activeController?.epoch),
    ),
    gauge("controller_info", "The node that runs slurmctld.", ["node"], ({ activeController }) =>
      activeController?.node === undefined ? [] : [{ labels: { node: activeController.node }, value: 1 }],
    ),
    gauge(
      "controller_since_seconds",
      "Start of the current controller epoch, as Unix time in seconds.",
      [],
      ({ activeController }) => one(secondsOf(activeController?.since)),
    ),
    gauge("nodes_known", "Nodes in the SLURM cluster; absent while no controller reports.", [], ({ nodes }) =>
      one(nodes?.total),
    ),
    gauge("nodes", "Nodes by SLURM state; absent while no controller reports.", ["state"], ({ nodes }) => {
      const { total: _, ...states } = nodes ?? { total: 0 };
      return byState(states);
    }),
    gauge("jobs", "Jobs in the controller's last report.", ["state"], ({ jobs }) => byState(jobs)),
    gauge("drains", "Nodes that should be drained.", [], ({ drains }) => one(drains?.length)),
    gauge(
      "replica_epoch",
      "Controller epoch of each replica of slurmctld's state.",
      ["node"],
      positions("epoch"),
    ),
    gauge(
      "replica_sequence",
      "Sequence number of the last save in each replica, within its controller epoch.",
      ["node"],
      positions("sequence"),
    ),
    gauge("key_generation", "Generation of the key that signs SLURM's messages.", [], ({ keys }) =>
      one(keys?.current),
    ),
  ];
}

function conditions({ conditions }: SlurmClusterStatus): readonly Sample[] {
  return SLURM_CLUSTER_CONDITIONS.map((condition) => ({
    labels: { condition },
    value: Number(findCondition(conditions, condition)?.status === "True"),
  }));
}

function positions(what: "epoch" | "sequence") {
  return ({ replicas }: SlurmClusterStatus): readonly Sample[] =>
    (replicas ?? []).flatMap(({ node, position }) =>
      position === undefined ? [] : [{ labels: { node }, value: position[what] }],
    );
}

function byState(counts: Readonly<Record<string, number>> | undefined): readonly Sample[] {
  return Object.entries(counts ?? {}).map(([state, value]) => ({ labels: { state }, value }));
}

function one(value: number | undefined): readonly Sample[] {
  return value === undefined ? [] : [{ value }];
}

function secondsOf(iso: string | undefined): number | undefined {
  return iso === undefined ? undefined : Date.parse(iso) / 1000;
}
