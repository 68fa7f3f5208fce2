#!/bin/bash
# user-limits.sh TREE DIR: sets the limits of DIR/limited while jobs are queued, and returns to DIR/first (see sandbox.sh). DIR/input
# has the requests to try and node-agent's arguments. A recurring job runs meanwhile. The results are written to DIR/seen.
set -euo pipefail
. "$(dirname "$0")/sandbox.sh"
. "$(dirname "$0")/queue.sh"
add_user ada.king
start_slurmctld
for number in 0 1 2 3; do touch "$root/dev/nvidia$number" && mount --bind /dev/null "$root/dev/nvidia$number"; done
inside slurmd -D -Z -N n-a --conf-server slurmctl --conf "CPUs=8 RealMemory=8000 Gres=gpu:4" >"$seen/slurmd.log" 2>&1 &
slowly idle
mapfile -t owners <"$dir/input/owners"
mapfile -t recount <"$dir/input/recount"
running() { queue %j --partition=all --states=R --sort=j | paste -sd' '; }

printf '#SCRON --partition=other --mem=10M\n* * * * * id -un >>/tmp/recurring\n' | as ada.king scrontab -
submit ada.king old --cpus-per-task=2 --gres=gpu:1 --licenses=matlab
submit ada.king array --array=1-3 --hold
slowly shows old RUNNING
reload limited
inside squeue "${owners[@]}" --sort=i >"$seen/owners"
inside scontrol "${recount[@]}" || true
queue %W --name=old >"$seen/recounted"
as ada.king scontrol release 3
slowly shows array RUNNING
slowly shows array Licenses
submit grace colleague
slowly shows colleague RUNNING
running >"$seen/jobs"
as ada.king scontrol update JobId=2 Licenses= >"$seen/dropped" 2>&1 || true
as ada.king scontrol update JobId=2 TimeLimit=10
submit grace theft --licenses=user-limit.ada.king.jobs >"$seen/reserved" 2>&1 || true
cancel_all

while read -ra options; do
  if id=$(submit ada.king request --hold "${options[@]}" 2>"$seen/last"); then queue %W --jobs="$id"; else head -1 "$seen/last"; fi
done <"$dir/input/requests" >"$seen/requests"

submit ada.king large --cpus-per-task=3 --gres=gpu:2
slowly shows large RUNNING
submit ada.king cpus --cpus-per-task=2
submit ada.king gpus --gres=gpu:1
slowly shows cpus Licenses
slowly shows gpus Licenses
running >"$seen/resources"
reload first
slowly shows cpus RUNNING
slowly shows gpus RUNNING
running >"$seen/lifted"

slowly test -s "$root/tmp/recurring"
waits_again() { queue "%T %r" --jobs=1 | grep "PENDING BeginTime"; }
slowly waits_again
cat "$root/tmp/recurring" "$seen/last" >"$seen/recurring"
exit 0
