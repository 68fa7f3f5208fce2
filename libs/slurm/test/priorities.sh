#!/bin/bash
# priorities.sh TREE DIR: runs the queue of a new cluster (see sandbox.sh). It starts with DIR/first and gets accounting with
# DIR/managed. DIR/state and DIR/database are the files that node-agent writes. The results are written to DIR/seen.
set -euo pipefail
. "$(dirname "$0")/sandbox.sh"
. "$(dirname "$0")/queue.sh"
state=$root/var/lib/slurm/slurmctld
ln -s /proc/self/fd "$root/dev/fd"
mkdir -p "$root/"{run/slurmdbd,srv/cluster-os/system,var/lib/slurm}
mount --bind "$root/srv/cluster-os" "$root/srv/cluster-os"
install "$(dirname "$0")/../../../infra/systemd/libexec/slurm-"{accounting,database} "$root/usr/bin/"
cp -r "$dir/database" "$root/var/lib/slurm/"
inside chown slurm: /run/slurmdbd
order() { queue %j --partition=all --states=PD --sort=-p,i | paste -sd' '; }

start_slurmctld
reload first
base64 "$state/assoc_mgr_state" >"$seen/cache-without-database"

# Accounting is turned on before the database runs, in the steps of node-agent's accounting-cache.ts.
mkdir "$state/assoc_mgr_state.new"
cp "$dir/state/"* "$state/"
reload managed
rmdir "$state/assoc_mgr_state.new"
inside slurmd -D -Z -N n-a --conf-server slurmctl --conf "CPUs=1 RealMemory=8000" >"$seen/slurmd.log" 2>&1 &
slowly idle
inside sshare --all

for number in 1 2 3 4 5 6; do submit ada "ada$number"; done
slowly shows ada1 RUNNING
submit grace grace1
order >"$seen/colleague"
queue %l --name=ada1 >"$seen/time-limit"
inside scancel --name=ada1
slowly shows grace1 RUNNING

submit root root1
submit ada jupyter --comment=jupyterhub-0123
submit ada pod-loan@n-a --comment="notebook jupyter-ada"
for name in srun1 srun2; do
  as ada srun --job-name="$name" true 2>/dev/null &
  slowly shows "$name" PENDING
done
order >"$seen/interactive"
cancel_all

# The database starts. ada uses the node, and then both users queue an array, which only fair share orders.
mapfile -t managed <"$dir/database/managed.env"
inside slurm-database >"$seen/database.log" 2>&1 &
as slurm env "${managed[@]}" slurm-accounting >"$seen/accounting.log" 2>&1 &
knows() { as ada sshare --all | grep "$1"; }
slowly knows grace
submit ada busy
slowly shows busy RUNNING
submit ada heavy --array=1-2
submit grace light --array=1-2
# A reload updates the priorities without waiting for the next period.
has_usage() { reload managed && [ "$(as ada sshare --noheader --parsable2 --Users --format=RawUsage)" -gt 0 ]; }
slowly has_usage
order >"$seen/by-usage"
fair_share_of() { as "$1" sprio --noheader --format="%u %F" | grep "$1"; }
slowly fair_share_of grace
cp "$seen/last" "$seen/sprio"
base64 "$state/assoc_mgr_state" >"$seen/cache-with-database"
cancel_all

# The controller and the database fail, and a user is added.
reload managed
controller=$(cat "$root/run/slurmctld/slurmctld.pid")
kill -KILL "$controller" "$(cat "$root/run/slurmdbd/slurmdbd.pid")" "$(cat "$root/run/cluster-os-slurm-database/pid")"
eventually test ! -e "$root/proc/$controller/cwd"
add_user bob
run_slurmctld &
slowly responds
for user in ada bob root; do submit "$user" after --output="/tmp/after-$user" --wrap="id -un"; done
slowly is_empty --name=after
cat "$root/tmp/after-"* >"$seen/after-failover"
exit 0
