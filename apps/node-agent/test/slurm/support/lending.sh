#!/bin/bash
# Like on-debian.sh, with a running slurmctld and the node n-a, which has the job setup of cluster-os-slurm.
set -euo pipefail
. "$REPOSITORY/libs/slurm/test/sandbox.sh"
mkdir -p "$root$REPOSITORY" && mount --bind "$REPOSITORY" "$root$REPOSITORY"
"$NODE" "$REPOSITORY/tools/deb/network-defaults.ts" "$root"
cp "$REPOSITORY/infra/deb/cluster-os-slurm/root/usr/lib/cluster-os/libexec/slurm-await-memory" "$root/usr/lib/cluster-os/libexec/"
mkdir -p "$dir/first" "$root/var/lib/slurm-tmp"
"$NODE" --conditions=@cluster-os/source "$PROGRAM" "$dir/first"
inside useradd --uid 10000 ada
inside useradd --uid 10001 grace
install -D --target-directory="$root/etc/slurm" "$dir/first/job_submit.lua"
start_slurmctld
inside slurmd -D -Z -N n-a --conf-server slurmctl --conf "CPUs=2 RealMemory=1000" >"$seen/slurmd.log" 2>&1 &
eventually idle
inside "$NODE" --conditions=@cluster-os/source "$PROGRAM" >"$seen/printed"
