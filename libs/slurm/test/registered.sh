#!/bin/bash
# registered.sh TREE DIR: checks what slurmctld retains of a node that registers again with other settings (see sandbox.sh).
# DIR/first is the configuration. The results are written to DIR/seen.
set -euo pipefail
. "$(dirname "$0")/sandbox.sh"
start_slurmctld
slurmd() { inside slurmd -D -Z -N n-a --conf-server slurmctl --conf "$1" >>"$seen/slurmd.log" 2>&1 & }
stop_slurmd() {
  local pid && pid=$(cat "$root/run/slurm/slurmd.pid") && kill "$pid"
  while kill -0 "$pid" 2>/dev/null; do sleep 0.1; done
}
since() { inside scontrol show node n-a | grep SlurmdStartTime; }
record() { inside scontrol show nodes --json >"$seen/$1.json"; }

slurmd "CPUs=2 RealMemory=8000"
eventually idle
record first
started=$(since)
stop_slurmd
sleep 1 # SLURM reports start times in whole seconds.
slurmd "CPUs=1 RealMemory=7000 Feature=partition_gpu"
has_restarted() { [ "$(since)" != "$started" ]; }
eventually has_restarted
record restarted

inside sbatch --wrap "sleep 60" >/dev/null
runs() { inside squeue --noheader --states=R | grep -q .; }
eventually runs
inside scontrol show partitions --oneliner >"$seen/before"
inside scontrol update NodeName=n-a AvailableFeatures=partition_gpu ActiveFeatures=partition_gpu
inside scontrol reconfigure
eventually responds
inside scontrol show partitions --oneliner >"$seen/updated"
eventually runs
inside scancel --user=root
eventually idle

inside scontrol delete NodeName=n-a
stop_slurmd
slurmd "CPUs=1 RealMemory=7000 Feature=partition_gpu"
eventually idle
record reregistered
exit 0
