#!/bin/bash
# shared-gpus.sh TREE DIR: turns on shards and GPU accounting under a running job (see sandbox.sh). SLURM starts with DIR/first,
# changes to DIR/shared before the database has ever run, and ends with DIR/halves and DIR/whole. DIR/state and DIR/database are
# the files that node-agent writes, and DIR/gres has each configuration's registration. DIR/trial is for node-agent's validation.
# The results are written to DIR/seen.
# shellcheck disable=SC2016,SC2317 # Jobs expand their own variables, and "eventually" calls the functions.
set -euo pipefail
. "$(dirname "$0")/sandbox.sh"
. "$(dirname "$0")/queue.sh"
repository=$(dirname "$0")/../../..
state=$root/var/lib/slurm/slurmctld
ln -s /proc/self/fd "$root/dev/fd"
mkdir -p "$root/"{run/slurmdbd,srv/cluster-os/system,var/lib/slurm,var/lib/slurm-tmp}
mount --bind "$root/srv/cluster-os" "$root/srv/cluster-os"
install "$repository/infra/systemd/libexec/slurm-"{accounting,database} "$root/usr/bin/"
cp -r "$dir/database" "$root/var/lib/slurm/"
inside chown slurm: /run/slurmdbd
cc -shared -fPIC -o "$root/usr/lib/job-setup.so" "$repository/infra/deb/cluster-os-slurm/"{job-setup,private-tmp}.c
mkdir -p "$root/usr/lib/cluster-os"
echo "required /usr/lib/job-setup.so /var/lib/slurm-tmp /bin/true" >"$root/usr/lib/cluster-os/plugstack-jobs.conf"
for number in 0 1; do touch "$root/dev/nvidia$number" && mount --bind /dev/null "$root/dev/nvidia$number"; done

has_ended() { test ! -e "$root/proc/$1/cwd"; }
stop() { for file; do pid=$(<"$root/run/$file") && kill -KILL "$pid" && eventually has_ended "$pid"; done; }
register() {
  inside slurmd -D -Z -N n-a --conf-server slurmctl --conf "CPUs=8 RealMemory=8000 Gres=$(<"$dir/gres/$1")" >>"$seen/slurmd.log" 2>&1 &
  slowly idle
}
# As node-agent does once the node's jobs have ended.
register_again() { cancel_all && stop slurm/slurmd.pid && inside scontrol delete NodeName=n-a && register "$1"; }
restart_controller() { stop slurmctld/slurmctld.pid && { run_slurmctld & } && slowly responds; }
starts() { grep --count "slurmd started on" "$seen/slurmd.log"; }
has_started_after() { [ "$(starts)" -gt "$1" ]; }
# Returns when slurmd has loaded the configuration too, and has had time to register with it.
change_to() { local before && before=$(starts) && reload "$1" && slowly has_started_after "$before" && sleep 2; }
jobs_by_name() { queue "%j %T" --sort=j | paste -sd,; }
# Prints a job's variables, for the batch script and for a step.
variables() { as grace sbatch --quiet --wait --mem=10M --output=/tmp/variables --chdir=/tmp "$@" --wrap="$show; srun sh -c '$show'" && cat "$root/tmp/variables"; }
show='echo "$CUDA_VISIBLE_DEVICES|$ROCR_VISIBLE_DEVICES|$TF_FORCE_GPU_ALLOW_GROWTH|$XLA_PYTHON_CLIENT_PREALLOCATE"'

start_slurmctld
# node-agent validates a configuration without the database.
reload trial
reload first
register first
submit grace earlier --gres=gpu:t4:1
slowly shows earlier RUNNING

# The steps of node-agent's accounting-cache.ts.
mkdir "$state/"{assoc_mgr_state,last_tres}.new
cp "$dir/state/"* "$state/"
change_to shared
rmdir "$state/"{assoc_mgr_state,last_tres}.new
inside scontrol --json show nodes >"$seen/changing.json"
jobs_by_name >"$seen/turned-on"
register_again shared
inside scontrol --json show nodes >"$seen/registered.json"

{
  submit grace first-gpu --gres=gpu:t4:1 >/dev/null
  slowly shows first-gpu RUNNING
  variables --gres=shard:1
  cancel_all
  XLA_PYTHON_CLIENT_PREALLOCATE=true variables --gres=shard:2
  variables --gres=gpu:rtx_3090:1
  variables --exclusive --gres=gpu:2
  variables
} >"$seen/variables"
submit grace large --gres=shard:5 >"$seen/too-many" 2>&1 || true
submit grace typed --gres=shard:t4:1 >"$seen/typed" 2>&1 || true
submit ada large --gres=gpu:2 >"$seen/over-limit" 2>&1 || true

for number in 1 2 3 4; do submit ada "shard$number" --gres=shard:1; done
slowly shows shard4 RUNNING
submit ada shard5 --gres=shard:1
slowly shows shard5 Licenses
submit grace whole --gres=gpu:t4:1
slowly shows whole Resources
jobs_by_name >"$seen/sharing"
inside scancel --name=shard5

# The controller fails before it has ever had a database.
is_saved() { grep --quiet whole "$state/job_state"; }
slowly is_saved
restart_controller
# SLURM holds the node for the waiting job, but a notebook goes first.
submit grace other --gres=shard:2 --comment=jupyterhub-0123
slowly shows other RUNNING
queue "%j %T" --sort=j --states=R | paste -sd, >"$seen/without-database"
inside scancel --user=ada
slowly shows whole RUNNING
cancel_all
submit ada queued --gres=gpu:1
slowly shows queued RUNNING
cancel_all

mapfile -t managed <"$dir/database/managed.env"
inside slurm-database >"$seen/database.log" 2>&1 &
as slurm env "${managed[@]}" slurm-accounting >"$seen/accounting.log" 2>&1 &
records() { inside sacct --allusers --noheader --parsable2 --allocations --starttime=now-1hours --format=JobName,AllocTRES,State; }
has_record() { records | grep "^$1|.*CANCELLED"; }
slowly has_record other
slowly has_record queued
records >"$seen/records"

# ada holds a GPU, and grace a shard of the other.
knows() { inside sshare --all | grep "$1"; }
slowly knows grace
submit grace shard --gres=shard:1
submit ada gpu --gres=gpu:1
slowly shows gpu RUNNING
slowly shows shard RUNNING
usage() { inside sshare --noheader --parsable2 --all --format=User,RawUsage | grep -E "(ada|grace)\|[1-9]"; }
# A reload updates the usage without waiting for the next period.
has_usage() { sleep 2 && reload shared && [ "$(usage | wc -l)" = 2 ]; }
eventually has_usage
usage >"$seen/usage"
cancel_all
reload shared
base64 "$state/last_tres" >"$seen/saved-cache"

# Usage is reported only for hours that have ended, so the records are moved into the past.
as slurm mariadb --no-defaults --skip-ssl --socket=/run/cluster-os-slurm-database/socket slurm_acct_db --execute="
  UPDATE cluster_event_table SET time_start = time_start - 9000;
  UPDATE cluster_job_table SET time_eligible = time_eligible - 7200, time_start = time_start - 7200, time_end = time_start + 600 WHERE time_start > 0"
inside sacctmgr --immediate rollup "$(inside date --date='-3 hours' +%FT%H:00)" "$(inside date +%FT%H:00)"
as ada sreport --noheader --parsable2 --tres=gres/gpu,gres/shard cluster UserUtilizationByAccount start=now-4hours end=now format=login,tresname,used >"$seen/sreport"

# The controller and the database fail together. Then shards are reduced, and turned off, while a job uses one.
stop slurmdbd/slurmdbd.pid cluster-os-slurm-database/pid
restart_controller
submit grace later --gres=shard:1
slowly shows later RUNNING
change_to halves
jobs_by_name >"$seen/reduced"
inside scontrol --json show nodes >"$seen/reduced.json"
register_again halves
submit grace later --gres=shard:1
slowly shows later RUNNING
change_to whole
jobs_by_name >"$seen/turned-off"
cancel_all
variables --gres=gpu:rtx_3090:1 >"$seen/whole-again"
exit 0
