#!/bin/bash
# Copy this file and train.py to a directory in your home, and run there: sbatch train.sbatch
#SBATCH --job-name=train
#SBATCH --nodes=3
#SBATCH --ntasks-per-node=1
#SBATCH --mem=768M
set -e

module load pytorch

MASTER_ADDR=$(scontrol show hostnames "$SLURM_JOB_NODELIST" | head -n 1)
MASTER_PORT=$((20000 + SLURM_JOB_ID % 10000))
export MASTER_ADDR MASTER_PORT

srun --mpi=pmix --kill-on-bad-exit python train.py
