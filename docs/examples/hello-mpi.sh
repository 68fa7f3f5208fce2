#!/bin/bash
# An MPI job on three nodes: sbatch hello-mpi.sh
#SBATCH --job-name=hello
#SBATCH --nodes=3
#SBATCH --ntasks-per-node=1
# /tmp works without shared storage. With it, remove the next line to get the output where you submit the job.
#SBATCH --chdir=/tmp
#SBATCH --output=hello-%j.txt

srun --mpi=pmix python3 - <<'PROGRAM'
import time
from mpi4py import MPI

world = MPI.COMM_WORLD
print(f"rank {world.rank} of {world.size} on {MPI.Get_processor_name()}", flush=True)
time.sleep(60)
total = world.allreduce(world.rank)
if world.rank == 0:
    print(f"the ranks add up to {total}", flush=True)
PROGRAM
