#!/bin/bash
# beside-loans.sh TREE DIR: runs jobs beside loans on the node n-a (see sandbox.sh). DIR/input has slurmd's environment, two lists of
# the nodes and their path, the CPUs of eight loans, and the requests to try. The results are written to DIR/seen.
set -euo pipefail
. "$(dirname "$0")/sandbox.sh"
. "$(dirname "$0")/queue.sh"
start_slurmctld
reload first
options=$(sed -n 's/^SLURMD_OPTIONS="\(.*\)"$/\1/p' "$dir/input/slurmd.env")
inside sh -c "exec slurmd -D $options" >"$seen/slurmd.log" 2>&1 &
slowly idle
list=$root$(cat "$dir/input/path")
run() { as ada timeout 60 srun --chdir=/ --immediate=20 "$@" 2>&1 </dev/null || true; }
# lend CPUS MIB
lend() {
  local id && id=$(submit root pod-loan@n-a --cpus-per-task=$(($1 > 0 ? $1 : 1)) --mem="$2")
  slowly inside sh -c "squeue --jobs=$id --format=%T | grep RUNNING"
  [ "$1" != 0 ] || slowly inside scontrol suspend "$id"
}

run --tmp=1G echo ran >"$seen/tmp"
cp "$dir/input/nodes" "$list"
run --tmp=2000T echo ran >"$seen/too-much-tmp"
cp "$dir/input/upgraded" "$list"
run --tmp=2000T echo ran >"$seen/ignored-tmp"
rm "$list"
inside scontrol show nodes --json >"$seen/idle.json"

while read -r cpus; do
  lend "$cpus" 64
  inside sinfo --noheader --format=%C | cut -d/ -f1
done <"$dir/input/loans" | paste -sd' ' >"$seen/threads"
cancel_all

lend 0 1000
inside scontrol show nodes --json >"$seen/suspended.json"
as ada srun --immediate=2 --exclusive true >"$seen/without-list" 2>&1 || true
head -1 "$dir/input/nodes" >"$list"
run --exclusive printenv SLURM_MEM_PER_CPU >"$seen/exclusive"
run --ntasks=8 printenv SLURM_MEM_PER_CPU | tail -n 8 | uniq >"$seen/all-cores"
as ada timeout 60 sbatch --quiet --wait --exclusive --chdir=/ --output=/tmp/batch --wrap='srun --ntasks=8 echo ran' 2>/dev/null
uniq "$root/tmp/batch" >"$seen/batch"

# Only the list has the other nodes, so these jobs are held.
cp "$dir/input/nodes" "$list"
submit root pod-loan@n-b --mem=2560 --begin=now+1hour
while read -ra request; do
  id=$(as ada sbatch --parsable --hold --wrap=true "${request[@]}" 2>"$seen/last") || cat "$seen/last"
  queue %m --noconvert --jobs="$id"
done <"$dir/input/requests" >"$seen/requests"
exit 0
