#!/bin/bash
# pool-jobs.sh TREE DIR: like jobs.sh, for what the plugin job-setup does with `sharing: Pool`.
set -euo pipefail
. "$(dirname "$0")/sandbox.sh"
mount -t sysfs sysfs "$root/sys"
for directory in tmp dev/shm; do mount -t tmpfs tmpfs "$root/$directory"; done
mount --make-rshared "$root"
cp -r "$dir/package/." "$root/"
mkdir -p "$root/var/lib/"{slurm-tmp,slurm-pool,cluster-os}
inside useradd --uid 10000 --create-home ada
start_slurmctld
inside slurmd -D -Z -N n-a --conf-server slurmctl --conf "CPUs=2 RealMemory=1000" >"$seen/slurmd.log" 2>&1 &
eventually idle

home=$root/home/ada
as_ada() { inside setpriv --reuid=ada --regid=ada --clear-groups env -i --chdir=/home/ada PATH=/usr/bin HOME=/home/ada "$@"; }
is_empty() { [ -z "$(inside squeue --noheader)" ]; }
# check NAME COMMAND [AFTERWARDS]: records the output of a user's shell command, and of another once all jobs have ended.
check() {
  as_ada timeout 200 bash -c "$2" >"$seen/$1" 2>&1 </dev/null || echo "exit $?" >>"$seen/$1"
  eventually is_empty
  as_ada bash -c "${3-}" >>"$seen/$1" 2>&1 || true
}
# start BEFORE AFTER: starts a batch job that pauses between two commands. `finish NAME` resumes it and records its output.
start() {
  as_ada sbatch --quiet --output=log --wrap "$1; touch paused; while [ -e paused ]; do sleep 0.1; done; $2"
  eventually test -e "$home/paused"
}
finish() { check "$1" 'rm paused' 'cat log'; }

start true 'srun sh -c "echo shared >/tmp/old"; cat /tmp/old; rm /tmp/old'
# The plugin compares whole seconds.
sleep 1.1
echo Pool >"$root/var/lib/cluster-os/slurm-sharing"
finish switch

start 'echo a >/tmp/scratch; srun sh -c "echo b >/var/tmp/scratch; echo c >/dev/shm/scratch"' \
  'srun cat /tmp/scratch; cat /var/tmp/scratch /dev/shm/scratch; mkdir /tmp/sub; cd /tmp/sub; srun --output=%t pwd; cat 0'
finish steps
start true 'cat /mnt/file'
mount -t tmpfs later "$root/mnt" && echo mounted >"$root/mnt/file"
finish mounts
start true 'sbcast /bin/echo /tmp/echo; srun /tmp/echo sent'
finish sbcast
start 'touch /tmp/scratch /var/tmp/scratch /dev/shm/scratch; ln -s /mnt /tmp/link' true
check cancelled 'scancel --me' 'rm paused; cat /mnt/file'

check from-tmp 'cd /tmp; sbatch --quiet --output=out --wrap "echo a; echo b >\$PWD/result; touch /dev/shm/scratch"' 'cat /tmp/out /tmp/result'
check below-tmp 'mkdir /tmp/work; cd /tmp/work; sbatch --quiet --output=out --wrap "srun pwd >result; touch /tmp/scratch"' 'cat /tmp/work/{out,result}'
check output 'echo input >/tmp/input; sbatch --quiet --output=/tmp/output --wrap "cat /tmp/input"' 'cat /tmp/output'
inside sh -c 'umask 077; echo secret >/tmp/secret; mkdir -m 755 /root/open; echo secret >/root/open/file'
check secrets 'ln -s /root/open /tmp/door; srun sh -c "cat /tmp/secret /tmp/door/file; true"'
printf 'from mpi4py import MPI\nn = MPI.COMM_WORLD.allreduce(1)\nif MPI.COMM_WORLD.rank == 0: print(n)\n' >"$root/tmp/sum.py"
check mpi 'salloc --quiet -n2 sh -c "for launch in srun srun mpirun; do \$launch python3 /tmp/sum.py; done" 2>mpi.log'
inside find /tmp /var/tmp /dev/shm -name scratch -o -name 'spmix*' -o -path '*/.slurm-jobs/*' >"$seen/left"

await_memory() { printf '#!/bin/sh\n%s\n' "$1" | install /dev/stdin "$root/usr/lib/cluster-os/libexec/slurm-await-memory"; }
await_memory 'exit 75'
check nothing-lent 'srun echo ran'
touch "$root/var/lib/slurm-pool/lent"
check refused 'srun echo ran 2>/dev/null'
await_memory 'kill -KILL $$'
check killed 'srun echo ran 2>/dev/null'
await_memory 'echo "$(id -u) $*" >>/home/ada/calls'
check calls 'sbatch --parsable --output=log --wrap "srun echo ran" >id' 'sed "s/ $(cat id) / JOB /" calls log'
await_memory 'echo $$ >/run/waiting; exec sleep 600'
as_ada sbatch --quiet --output=log --wrap 'echo ran'
eventually test -s "$root/run/waiting"
check waiting 'scancel --me' 'grep -cx ran log; grep -ac sleep /proc/$(cat /run/waiting)/cmdline 2>/dev/null | grep 1'
rm "$root/var/lib/slurm-pool/lent"

rmdir "$root/var/tmp/.slurm-jobs"
check taken 'mkdir -m 700 /var/tmp/.slurm-jobs; srun true 2>&1 | grep -o "cannot use [^:]*"' 'ls /var/tmp/.slurm-jobs'
inside sinfo --noheader --format=%T >"$seen/state"
exit 0
