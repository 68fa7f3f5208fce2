#!/bin/bash
# groups.sh TREE DIR: changes a group as node-agent does, under SLURM with the managed database (see sandbox.sh and priorities.sh).
set -euo pipefail
. "$(dirname "$0")/sandbox.sh"
. "$(dirname "$0")/queue.sh"
ln -s /proc/self/fd "$root/dev/fd"
mkdir -p "$root/"{run/slurmdbd,srv/cluster-os/system,var/lib/slurm/slurmctld}
mount --bind "$root/srv/cluster-os" "$root/srv/cluster-os"
install "$(dirname "$0")/../../../infra/systemd/libexec/slurm-"{accounting,database} "$root/usr/bin/"
cp -r "$dir/database" "$root/var/lib/slurm/"
cp "$dir/state/"* "$root/var/lib/slurm/slurmctld/"
inside chown slurm: /run/slurmdbd
add_user ada.lovelace

manage() { inside sacctmgr --immediate --noheader --parsable2 "$@"; }
associations() { manage show associations accounts=physics,manual,local format=account,user,parentname | LC_ALL=C sort; }
knows() { inside sshare --all --parsable2 | grep -F "$1|"; }
has_left() { associations >"$seen/after" && [ -s "$seen/after" ] && ! grep '^physics|[a-z]' "$seen/after"; }
# shellcheck disable=SC2016
job() { as "$1" srun --quiet --mem=10M --chdir=/tmp --account=physics sh -c 'echo "$SLURM_JOB_ACCOUNT: $(id -Gn)"'; }
job_shows() { job "$1" | grep "$2"; }

start_slurmctld
mapfile -t managed <"$dir/database/managed.env"
inside slurm-database >"$seen/database.log" 2>&1 &
as slurm env "${managed[@]}" slurm-accounting >"$seen/accounting.log" 2>&1 &
inside slurmd -D -Z -N n-a --conf-server slurmctl --conf "CPUs=1 RealMemory=8000" >"$seen/slurmd.log" 2>&1 &
slowly idle
slowly knows 'users|grace'
# This fills SLURM's cache of the user's groups.
job ada.lovelace

manage add account manual
manage add user grace account=manual
printf '%s\n' physics:20000 manual:20001 >"$root/etc/cluster-os-groups"
inside groupadd --gid 20002 --users ada local
inside groupadd --gid 20001 --users ada manual
# A user whom add_users has not seen yet must not get the group as the default account.
inside useradd late
inside groupadd --gid 20000 --users ada,ada.lovelace,late physics
slowly knows 'physics|ada.lovelace'
associations >"$seen/before"
eventually job_shows ada.lovelace ' physics$'
cp "$seen/last" "$seen/member"
job grace >"$seen/outsider"

manage modify user ada set defaultaccount=physics
inside gpasswd --members "" physics
slowly has_left
eventually job_shows ada.lovelace '^users.*users$'
cp "$seen/last" "$seen/former"
exit 0
