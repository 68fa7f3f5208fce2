import { finding, type Finding } from "../catalogue.ts";
import type { HostFacts } from "../facts.ts";

export function checkSlurmHealth({ slurmHealth }: HostFacts): readonly Finding[] {
  const { problems = [], drainReason, mpiProblem } = slurmHealth ?? {};
  const findings = problems.map((problem) => finding("slurm-node-unhealthy", problem));
  if (drainReason !== undefined && problems.length === 0)
    findings.push(finding("slurm-node-drained", `SLURM has drained this node: ${drainReason}`));
  if (mpiProblem !== undefined) findings.push(finding("mpi-not-direct", mpiProblem));
  return findings;
}
