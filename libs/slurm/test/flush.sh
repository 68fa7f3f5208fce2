#!/bin/bash
# flush.sh TREE DIR: like jobs.sh, for the plugin flush. An ext4 image stands in for CephFS: what has reached the image would survive
# a power cut. In place of storage-agent's open file, a pipe stalls the flush, and an unreadable file is an eviction.
set -euo pipefail
# shellcheck source=/dev/null
. "$(dirname "$0")/sandbox.sh"
: "${root:?}" "${dir:?}" "${seen:?}"
shared=/srv/cluster-os image=$dir/rw/image
conf=$root/usr/lib/cluster-os/plugstack-flush.conf open_file=$root/run/cluster-os-storage/open-file
mount -t sysfs sysfs "$root/sys"
cp -r "$dir/package/." "$root/"
sed -i 's/ ceph / ext4 /' "$conf"
mkdir -p "$root$shared" "$root/run/cluster-os-storage" "$root/var/lib/slurm-tmp"
truncate --size=16M "$image"
mkfs.ext4 -q "$image"
mount -o loop,noauto_da_alloc "$image" "$root$shared"
chmod 1777 "$root$shared"
touch "$root$shared/open"
mkfifo "$root$shared/pipe"
inside useradd --uid 10000 ada
start_slurmctld
inside slurmd -D -Z -N n-a --conf-server slurmctl --conf "CPUs=2 RealMemory=1000" >"$seen/slurmd.log" 2>&1 &
eventually idle

as_ada() { inside timeout 120 setpriv --reuid=ada --regid=ada --clear-groups env -i --chdir=$shared PATH=/usr/bin "$@"; }
submit() { as_ada sbatch --parsable --mem=100 "$@"; }
field() { inside squeue --noheader --array --states=all --sort=i --jobs="$1" --Format="$2:"; }
is() { [ "$(field "$1" State | xargs)" = "$2" ]; }
await() {
  local deadline=$((SECONDS + 120))
  until "$@" || ((SECONDS > deadline)); do sleep 0.3; done
  eventually "$@"
}
# stored NAME: records the texts NAME=NUMBER that have reached the image.
stored() { grep --text --only-matching "$1=[0-9]" "$image" | sort --unique >"$seen/$1" || true; }
use() { ln -sfn "$1" "$open_file"; }
is_flushing() { grep --quiet --no-messages pipe_read "$root/proc/$(inside pgrep --newest slurmstepd)"/task/*/wchan; }
release() { printf xx 1<>"$root$shared/pipe"; }

await is "$(submit --wrap 'echo unlinked=1')" COMPLETED
stored unlinked
use $shared/open
await is "$(submit --wrap 'echo batch=1 >result; echo batch=2')" COMPLETED
stored batch
await is "$(submit --array=1-2 --wrap "echo array=\$SLURM_ARRAY_TASK_ID")" "COMPLETED COMPLETED"
stored array
as_ada srun --mem=100 --ntasks=2 sh -c "sleep \$SLURM_PROCID; echo step=\$SLURM_PROCID >task-\$SLURM_PROCID"
stored step

# With another type, slurmstepd does not flush, as if srun ran on another node.
sed -i 's/ ext4 / ceph /' "$conf"
as_ada sh -c "srun --mem=100 --output=out sh -c 'echo srun=1; echo srun=2 >&2' && srun --mem=100 echo srun=3 >redirected"
stored srun
use $shared/pipe
as_ada srun --mem=100 echo ran >"$seen/other-client"
sed -i 's/ ceph / ext4 /' "$conf"
job=$(submit --job-name="$(cat "$dir/loan-name")" --export=NIL --wrap true)
await is "$job" COMPLETED
field "$job" State >"$seen/loan"

job=$(submit --wrap true)
follower=$(submit --dependency="afterok:$job" --wrap true)
await is_flushing
# Longer than the plugin's polling period.
sleep 12
field "$job,$follower" State >"$seen/stalled"
use $shared/open
release
await is "$follower" COMPLETED
field "$job,$follower" State >"$seen/resumed"

use $shared/pipe
job=$(submit --wrap 'srun true; touch continued')
await is_flushing
inside scancel "$job"
await is "$job" CANCELLED
{ field "$job" State && find "$root$shared" -name continued; } >"$seen/cancelled"

use /proc/self/mem
job=$(submit --no-requeue --output=log --wrap true)
await is "$job" CANCELLED
field "$job" admin_comment >"$seen/evicted"
grep --only-matching 'cannot flush.*error\.' "$root$shared/log" >"$seen/message"
as_ada srun --mem=100 true 2>"$seen/srun.log" && echo succeeded >"$seen/evicted-srun" || echo failed >"$seen/evicted-srun"
job=$(submit --wrap false)
await is "$job" FAILED
field "$job" RestartCnt >"$seen/failed"

# The last task has the ID of the whole array. The plugin's files disappear while it runs, as in a rollback.
use $shared/open
job=$(submit --array=1-2%1 --wrap "touch started-\$SLURM_ARRAY_TASK_ID; until [ -e go-\$SLURM_ARRAY_TASK_ID ]; do sleep 0.2; done")
await test -e "$root$shared/started-1"
use /proc/self/mem
touch "$root$shared/go-1"
await test -e "$root$shared/started-2"
rm "$conf" "$root/usr/lib/cluster-os/spank/flush.so"
touch "$root$shared/go-2"
await is "${job}_2" PENDING
{ field "${job}_1" State && field "${job}_2" RestartCnt; } >"$seen/requeued"
as_ada srun --mem=100 echo ran >"$seen/rollback" 2>&1
await idle
inside sinfo --noheader --format=%T >"$seen/state"
