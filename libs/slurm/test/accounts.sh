#!/bin/bash
# accounts.sh TREE DIR: runs slurm-stop-recurring and the PAM hook slurm-sessions (see sandbox.sh).
set -euo pipefail
. "$(dirname "$0")/sandbox.sh"
. "$(dirname "$0")/queue.sh"
cp "$(dirname "$0")/../../../infra/systemd/libexec/slurm-"{stop-recurring,sessions} "$root/usr/bin/"
begin_slurmctld
inside slurmd -D -Z -N n-a --conf-server slurmctl --conf "CPUs=2 RealMemory=1000" >"$seen/slurmd.log" 2>&1 &
slowly idle
add_user alan
for user in ada grace; do printf '#SCRON --mem=10M --job-name=recurring\n@yearly true\n' | as "$user" scrontab -; done
for user in ada alan; do submit "$user" once --hold; done
for _ in 1 2; do inside slurm-stop-recurring alan absent ada; done
queue "%u %j" | sort >"$seen/queue"
as ada scrontab -l >"$seen/table"

# The sandbox has neither systemd nor cgroups.
printf '#!/bin/sh\necho "$*" >/run/properties\n' >"$root/usr/bin/systemctl"
printf '#!/bin/sh\nif [ "$1" = PAGESIZE ]; then echo 4096; else echo 2097152; fi\n' >"$root/usr/bin/getconf"
slice=$root/sys/fs/cgroup/user.slice/user-$(inside id -u grace).slice
mkdir -p "$slice" "$root/var/lib/cluster-os"
echo Pool >"$root/var/lib/cluster-os/slurm-sharing"
inside usermod --append --groups sudo ada
login() { inside env PAM_SERVICE=sshd PAM_USER="$1" choom -n 999 -- sh -ec 'slurm-sessions login; cat /proc/$$/oom_score_adj'; }
for user in ada grace; do login "$user"; done >"$seen/scores"
for mib in 0 2048 6000; do
  printf 'shmem %s\nshmem_thp 0\n' $((mib << 20)) >"$slice/memory.stat"
  login grace >/dev/null
  echo $(($(sed 's/.*MemoryMax=//; s/ .*//' "$root/run/properties") >> 20))
done >"$seen/limits"
exit 0
