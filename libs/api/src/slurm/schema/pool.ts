import { z } from "zod";

/** More than a node's 110 pods and the loans that may wait for it. */
export const LOANS_MAX = 256;

const LoanStatus = z.object({
  id: z.string().max(64).describe("ID of the loan in the node's placeholder pod."),
  granted: z.boolean().describe("Whether pods may use it. A granted loan is never withdrawn."),
  job: z.int().min(1).optional().describe("The SLURM job that holds it or waits for it."),
  reason: z.string().max(256).optional().describe("Why it is not granted yet."),
});

export const PoolStatus = z.object({
  cpus: z.int().min(1).describe("CPUs that jobs and loans can have."),
  memoryMib: z.int().min(1).describe("Memory that jobs and loans can have, in MiB."),
  allowanceMib: z.int().min(0).describe("Memory that pods can request without a loan, in MiB."),
  free: z
    .object({
      cpus: z.int().min(0).describe("Free CPUs."),
      memoryMib: z.int().min(0).describe("Free memory, in MiB."),
    })
    .optional()
    .describe("What neither jobs nor loans hold. Absent while SLURM cannot lend on this node."),
  loans: z.array(LoanStatus).max(LOANS_MAX).describe("The loans of this node's pods."),
});
export type PoolStatus = z.infer<typeof PoolStatus>;
