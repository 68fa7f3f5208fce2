#!/bin/bash
# resources.sh TREE DIR: checks the resources that jobs get on a node with three GPUs (see sandbox.sh). DIR/first gives jobs two
# of the GPUs and enforces their memory limits. DIR/nvml is the same with NVML detection. The results are written to DIR/seen.
set -euo pipefail
. "$(dirname "$0")/sandbox.sh"
start_slurmctld
# Placeholder devices are enough, because SLURM only checks that they exist.
for number in 0 1 2; do touch "$root/dev/nvidia$number" && mount --bind /dev/null "$root/dev/nvidia$number"; done
node=(-Z -N n-gpu --conf "CPUs=2 RealMemory=8000 Gres=gpu:2")

take nvml
inside slurmd -G "${node[@]}" >"$seen/no-library" 2>&1
# SLURM's built-in fake of NVML: type, CPU count, CPU affinity, links, device.
printf 'a100|2|%s|%s|/dev/nvidia%s\n' 0 -1,4,0 0 1 4,-1,0 1 1 0,0,-1 2 >"$root/etc/slurm/fake_gpus.conf"
inside slurmd -G "${node[@]}" >"$seen/library" 2>&1
rm "$root/etc/slurm/fake_gpus.conf"

take first
inside slurmd -D "${node[@]}" --conf-server slurmctl >"$seen/slurmd.log" 2>&1 &
eventually idle
# Two concurrent jobs, each of which waits for the other.
for me in 1 2; do
  inside sbatch --chdir=/tmp --output="/tmp/of-$me" --gres=gpu:1 --mem=1G \
    --wrap "echo \$CUDA_VISIBLE_DEVICES; touch /tmp/$me; until [ -e /tmp/$((3 - me)) ]; do sleep 0.1; done" >/dev/null
done
ended() { ! inside squeue --noheader | grep -q .; }
eventually ended
cat "$root"/tmp/of-* >"$seen/jobs"
inside sbatch --gres=gpu:3 --wrap true >"$seen/too-many" 2>&1 || true

inside sbatch --chdir=/tmp --output=/tmp/greedy --mem=50M \
  --wrap "python3 -c 'taken = bytearray(300 * 2 ** 20); import time; time.sleep(60)'" >/dev/null
eventually ended
cp "$root/tmp/greedy" "$seen/greedy"
exit 0
