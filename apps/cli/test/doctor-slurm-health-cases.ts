import type { HostFacts } from "../src/doctor/facts.ts";

export const SLURM_HEALTH_CASES: readonly {
  name: string;
  change: Partial<HostFacts>;
  expected: string[];
}[] = [
  {
    name: "a full spool, once",
    change: {
      slurmHealth: { problems: ["the disk of /spool is full"], drainReason: "SlurmdSpoolDir is full" },
    },
    expected: ["slurm-node-unhealthy error: the disk of /spool is full"],
  },
  {
    name: "a drain by SLURM without a known cause",
    change: { slurmHealth: { problems: [], drainReason: "Kill task failed" } },
    expected: ["slurm-node-drained warning: Kill task failed"],
  },
  {
    name: "MPI that cannot use the LAN",
    change: { slurmHealth: { problems: [], mpiProblem: "no node reports an IPv4 address" } },
    expected: ["mpi-not-direct warning: no node reports an IPv4 address"],
  },
];
