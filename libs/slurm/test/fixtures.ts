import type { SlurmNode } from "@cluster-os/slurm";

/** Returns a node with 4 CPUs and 8 GiB by default. */
export function node(name: string, change: Partial<SlurmNode> = {}): SlurmNode {
  return { name, labels: {}, cpus: 4, memoryMib: 8192, gpus: [], ...change };
}

export const THREE: readonly SlurmNode[] = [node("n-a"), node("n-b"), node("n-c")];

/** Two racks, three GPUs of which one has no device file, and a node without a rack. */
export const MIXED: readonly SlurmNode[] = [
  node("n-gpu", {
    labels: { rack: "7", class: "gpu" },
    gpus: [
      { address: "0000:81:00.0", file: "/dev/nvidia1" },
      { address: "0000:41:00.0", file: "/dev/nvidia0" },
      { address: "0000:c1:00.0" },
    ],
  }),
  node("n-big", { labels: { rack: "7" }, cpus: 64, memoryMib: 257_000 }),
  node("n-far", { labels: { rack: "8" } }),
  node("n-loose"),
];

/** A spec that sets most fields. */
export const RICH = {
  clusterName: "hall2",
  partitions: [
    { name: "all" },
    { name: "gpu", nodeLabels: { class: "gpu" }, priorityTier: 5, maxTime: "2-00", defaultTime: "60" },
    {
      name: "debug",
      default: true,
      nodes: ["n-far", "n-loose"],
      maxNodes: 1,
      exclusive: true,
      state: "Drain",
    },
  ],
  auth: "slurm",
  controller: { replicas: 3 },
  resources: { cpuPercent: 50, memoryPercent: 90 },
  topology: { label: "rack" },
  rest: { enabled: true },
  database: { host: "db.example.org" },
  extraConfiguration: [
    { name: "schedulerparameters", value: "bf_interval=30" },
    { name: "KillWait", value: "10" },
  ],
};
