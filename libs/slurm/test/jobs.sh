#!/bin/bash
# jobs.sh TREE DIR: runs jobs on one node with the plugin job-setup. See sandbox.sh. DIR/first is the configuration,
# DIR/package the files of cluster-os-slurm, and DIR/seen receives the output of each check.
set -euo pipefail
. "$(dirname "$0")/sandbox.sh"
sources=$(dirname "$0")/../../../infra/deb/cluster-os-slurm
mount -t sysfs sysfs "$root/sys"
cp -r "$dir/package/." "$root/"
cp "$sources/tmpfiles.conf" "$root/etc/slurm-tmpfiles.conf"
inside systemd-tmpfiles --create --prefix=/var/lib/slurm-tmp /etc/slurm-tmpfiles.conf
for hook in prolog epilog; do
  printf '#!/bin/sh\necho %s >>/root/hooks\n' $hook >"$root/usr/local/bin/$hook" && chmod +x "$root/usr/local/bin/$hook"
done
inside useradd --uid 10000 --create-home ada
start_slurmctld
inside slurmd -D -Z -N n-a --conf-server slurmctl --conf "CPUs=2 RealMemory=1000" >"$seen/slurmd.log" 2>&1 &
eventually idle

as_ada() { inside setpriv --reuid=ada --regid=ada --clear-groups env -i --chdir=/tmp PATH=/usr/bin HOME=/home/ada "$@"; }
is_empty() { [ -z "$(inside squeue --noheader)" ]; }
# check NAME COMMAND: runs a shell command as a user, and records its output once all jobs have ended.
check() {
  as_ada timeout 90 bash -c "$2" >"$seen/$1" 2>&1 </dev/null || echo "exit $?" >>"$seen/$1"
  eventually is_empty
}
# batch NAME SCRIPT [OPTION]: the same for a batch script.
batch() {
  printf '#!/bin/sh\n%s\n' "$2" >"$root/tmp/script"
  as_ada sbatch --quiet --output="/tmp/$1" "${@:3}" /tmp/script
  eventually test -e "$root/tmp/$1"
  eventually is_empty
  cp "$root/tmp/$1" "$seen/$1"
}
batch batch 'stat --format="%n %U %a" "$TMPDIR"; echo kept >"$TMPDIR/file"; srun sh -c "cat \$TMPDIR/file"'
cp "$root/root/hooks" "$seen/hooks"
check steps "salloc --quiet sh -c \"srun sh -c 'echo kept >\\\$TMPDIR/file'; srun sh -c 'cat \\\$TMPDIR/file'\""
check inherited 'TMPDIR=/var/lib/slurm-tmp/1.10000/sub srun printenv TMPDIR'
check own 'TMPDIR=/var/tmp srun printenv TMPDIR'
batch subdirectory 'TMPDIR=$TMPDIR/sub srun printenv TMPDIR'
mkdir "$root/root/precious" && echo intact >"$root/root/precious/file"
batch links 'cd "$TMPDIR"; ln -s /root/precious link; mkdir -p a/b; chmod 0 a; mv "$TMPDIR" "$TMPDIR.moved" 2>/dev/null || echo fixed'
cp "$root/root/precious/file" "$seen/precious"
job=$(as_ada sbatch --parsable --output=/dev/null --wrap 'touch $TMPDIR/file; sleep 600')
eventually test -e "$root/var/lib/slurm-tmp/$job.10000/file"
inside scancel "$job"
eventually is_empty
ls -A "$root/var/lib/slurm-tmp" >"$seen/left"

# held NAME COMMAND...: submits a job from the home directory, and runs the command once the job waits.
is_waiting() { grep --quiet --no-messages --line-regexp wait-for-homes "$root"/proc/[0-9]*/comm; }
held() {
  as_ada sbatch --quiet --chdir=/home/ada --output="$1" --wrap pwd
  eventually is_waiting
  "${@:2}"
  eventually is_empty
  cp "$root/home/ada/$1" "$seen/$1"
}
mkdir -p "$root/run/cluster-os-storage" "$root/var/lib/cluster-os-storage"
touch "$root/run/cluster-os-storage/hold-jobs"
held copying rm "$root/run/cluster-os-storage/hold-jobs"
touch "$root/var/lib/cluster-os-storage/shared-home"
mkdir -p "$root/shared"
cover() { for path in home shared; do mount -t tmpfs -o ro cluster-os-guard "$root/$path"; done; }
uncover() { umount "$root/home" "$root/shared"; }
cover
inside srun --chdir=/ echo ran >"$seen/root" 2>&1
eventually is_empty
held unmounted uncover

# The gate of slurmd's unit.
cover
inside /usr/lib/cluster-os/libexec/wait-for-homes slurmd >"$seen/boot" &
gate=$!
eventually test -s "$seen/boot"
mount -t tmpfs shared "$root/shared"
wait "$gate"
umount "$root/shared"
inside sbatch --quiet --output=/root/running --wrap "sleep 600"
eventually test -e "$root/root/running"
inside timeout 60 /usr/lib/cluster-os/libexec/wait-for-homes slurmd >"$seen/restart"
inside scancel --user=root
eventually is_empty
uncover

mkdir -p "$root/var/lib/slurm-tmp/99.10000/sub" && ln -s /root/precious "$root/var/lib/slurm-tmp/99.10000/link"
for when in "" --boot; do
  inside systemd-tmpfiles --create --remove $when --prefix=/var/lib/slurm-tmp /etc/slurm-tmpfiles.conf
  ls -A "$root/var/lib/slurm-tmp" >"$seen/tmpfiles$when"
done
cat "$root/root/precious/file" >>"$seen/precious"
rmdir "$root/var/lib/slurm-tmp"
check broken 'srun printenv TMPDIR 2>/dev/null'
inside sinfo --noheader --format=%T >"$seen/state"
exit 0
