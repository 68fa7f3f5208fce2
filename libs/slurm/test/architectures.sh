#!/bin/bash
# architectures.sh TREE DIR: submits jobs to a cluster with the configuration in DIR/first (see sandbox.sh). Each line of
# DIR/cases/list is a shell command, and its output goes to DIR/seen/LINE_NUMBER. uname prints $MACHINE, because the nodes of
# both architectures are this host.
set -euo pipefail
. "$(dirname "$0")/sandbox.sh"
. "$(dirname "$0")/queue.sh"
printf '#!/bin/sh\necho "${MACHINE:-x86_64}"\n' >"$root/usr/bin/uname"
chmod 1777 "$root/tmp"
sed -i -E 's#^(SlurmdSpoolDir|SlurmdPidFile|SlurmdLogFile)=.*#&.%n#' "$dir/first/slurm.conf"
start_slurmctld
port=7000
for node in x1:x86_64 x2:x86_64,red x3:x86_64,blue a1:aarch64,red,partition_arm a2:aarch64,blue,partition_arm; do
  port=$((port + 1))
  inside slurmd -D -Z -N "${node%:*}" --conf "CPUs=1 RealMemory=8000 Port=$port Feature=${node#*:}" >>"$seen/slurmd.log" 2>&1 &
done
all_idle() { [ "$(inside sinfo --noheader --partition=all --states=idle --format=%D)" = 5 ]; }
slowly all_idle
# They start in over a year, so that they do not block jobs without a time limit.
inside scontrol create reservation ReservationName=arm Nodes=a1,a2 Users=ada StartTime=now+800days Duration=60 >/dev/null
inside scontrol create reservation ReservationName=mixed Nodes=x1,a1 Users=ada StartTime=now+801days Duration=60 >/dev/null

cat >"$root/tmp/functions" <<'END'
# Prints the constraint of a held batch job, or of each of its components.
features() { scontrol --oneliner show job "$(sbatch --parsable --hold --mem=10M "$@")" | grep -Po ' Features=\K\S+' | paste -sd' '; }
# Prints the nodes that SLURM allocates.
nodes() { salloc --quiet --mem=10M "$@" scontrol show hostnames | sort | paste -sd' '; }
script() { printf '%s\n' '#!/bin/sh' "$@" true >"$HOME/script" && echo "$HOME/script"; }
own='squeue --noheader --format=%f --job=$SLURM_JOB_ID'
END
number=0
while read -r command; do
  as ada env -C /home/ada HOME=/home/ada timeout 60 bash -c ". /tmp/functions; $command" >"$seen/$((number += 1))" 2>&1 </dev/null || true
done <"$dir/cases/list"
exit 0
