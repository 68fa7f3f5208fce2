#!/bin/bash
# database-managed.sh TREE DIR: runs SLURM with the managed database through its failures (see sandbox.sh). DIR/first is the
# configuration, DIR/state slurmctld's initial state, and DIR/database the files that node-agent writes. The results are written
# to DIR/seen.
set -euo pipefail
. "$(dirname "$0")/sandbox.sh"
infra=$(dirname "$0")/../../../infra
data=/srv/cluster-os/system/slurm-accounting
ln -s /proc/self/fd "$root/dev/fd"
mkdir -p "$root/"{etc/slurm,run/slurmdbd,srv/cluster-os,var/lib/slurm/slurmctld}
install "$infra/systemd/libexec/slurm-"{accounting,database} "$infra/deb/cluster-os-slurm/root/usr/bin/seff" "$root/usr/bin/"
cp "$dir/first/"* "$root/etc/slurm/"
cp "$dir/state/"* "$root/var/lib/slurm/slurmctld/"
cp -r "$dir/database" "$root/var/lib/slurm/"
inside chown slurm: /run/slurmdbd
inside groupadd --force cluster-os-users
inside useradd --groups cluster-os-users ada

as() { inside setpriv --reuid="$1" --regid="$1" --clear-groups "${@:2}"; }
slowly() { for _ in 1 2 3 4 5; do (eventually "$@") 2>/dev/null && return; done; eventually "$@"; }
has_failed() { inside scontrol show job "$1" | grep -q JobState=FAILED; }
run_job() { slowly has_failed "$(as "$1" sbatch --parsable --mem=100M --chdir=/tmp --wrap "exit $2" "${@:3}")"; }
records() { as ada sacct --allusers --noheader --parsable2 --allocations --format=User,Account,State,ExitCode; }
has_record() { records | grep "FAILED|$1:0"; }
signal_mariadb() { kill "-$1" "$(cat "$root/run/cluster-os-slurm-database/pid")"; }
restarting() { while true; do "$@" || sleep 1; done; }
mapfile -t managed <"$dir/database/managed.env"

# The database has never run, and there is no storage.
start_slurmctld
restarting inside slurm-database >"$seen/database.log" 2>&1 &
restarting as slurm env "${managed[@]}" slurm-accounting >"$seen/accounting.log" 2>&1 &
inside slurmd -D -Z -N n-a --conf-server slurmctl --conf "CPUs=2 RealMemory=8000" >"$seen/slurmd.log" 2>&1 &
eventually idle
run_job ada 3 --mail-type=END 2>"$seen/with-mail"

# Storage arrives, with the lock and the unfinished data directory of another node.
mkdir -p "$root/shared-root/system/slurm-accounting/data.new/mysql"
echo torn >"$root/shared-root/system/slurm-accounting/data.new/ibdata1"
exec 8>"$root/shared-root/system/slurm-accounting/lock"
flock 8
inside chown -R slurm: /shared-root/system/slurm-accounting
mount --bind "$root/shared-root" "$root/srv/cluster-os"
eventually grep -q "another node" "$seen/database.log"
ls "$root$data" >"$seen/locked"
exec 8>&-

# MariaDB is killed while slurmdbd creates its tables. slurmdbd sometimes hangs after that, which SIGSTOP reproduces.
slowly test -e "$root$data/data/slurm_acct_db/cluster_table.frm"
kill -STOP "$(cat "$root/run/slurmdbd/slurmdbd.pid")"
signal_mariadb KILL
slowly has_record 3
flock --nonblock "$root$data/lock" echo free >"$seen/lock" || echo held >"$seen/lock"

knows() { inside sshare --all | grep "$1"; }
slowly knows ada

# An idle slurm-accounting commits nothing and starts nothing for three iterations. The page faults of its children show any
# process.
cost() {
  local supervisor
  read -r _ _ _ supervisor _ <"$root/proc/$(cat "$root/run/slurmdbd/slurmdbd.pid")/stat"
  cut -d' ' -f11 "$root/proc/$supervisor/stat"
  as slurm mariadb --no-defaults --skip-ssl --socket=/run/cluster-os-slurm-database/socket --execute="SELECT time FROM cluster_os.probe"
}
for _ in $(seq 8); do
  cost >"$seen/cost-before"
  sleep 13
  cost >"$seen/cost-after"
  if cmp --silent "$seen/cost-"{before,after}; then break; fi
done

# A user is added while slurmdbd is down.
kill -KILL "$(cat "$root/run/slurmdbd/slurmdbd.pid")"
inside useradd --groups cluster-os-users bob.kahn
slowly knows bob.kahn
run_job bob.kahn 4 2>"$seen/without-mail"
slowly has_record 4

# MariaDB hangs. A reconfiguration restarts slurmctld, which then needs a response from slurmdbd or a refused connection.
signal_mariadb STOP
run_job ada 5
inside scontrol reconfigure || true
slowly responds
run_job ada 6
signal_mariadb CONT
slowly has_record 6

# slurmctld compares its cluster ID with the database's.
inside scontrol reconfigure
eventually responds
records >"$seen/records"
as bob.kahn seff 2 >"$seen/seff"

# Usage is reported only for hours that have ended, so the records are moved into the past.
as slurm mariadb --no-defaults --skip-ssl --socket=/run/cluster-os-slurm-database/socket slurm_acct_db --execute="
  UPDATE cluster_event_table SET time_start = time_start - 9000;
  UPDATE cluster_job_table SET time_eligible = time_eligible - 7200, time_start = time_start - 7200, time_end = time_start + 60"
inside sacctmgr --immediate rollup "$(inside date --date='-3 hours' +%FT%H:00)" "$(inside date +%FT%H:00)"
as bob.kahn sreport --noheader --parsable2 cluster UserUtilizationByAccount start=now-4hours end=now format=login,used >"$seen/sreport"

# A user is added while slurmctld restarts: slurmdbd waits to send it the user, and it waits to register with slurmdbd.
# A FIFO in place of a state file holds slurmctld while it is still registered, but no longer responds.
state=$root/var/lib/slurm/slurmctld/assoc_usage.new
mkfifo --mode=0666 "$state"
logged=$(wc -l <"$seen/slurmctld.log")
is_saving() { tail -n "+$logged" "$seen/slurmctld.log" | grep "Saving all slurm state"; }
inside scontrol reconfigure >/dev/null 2>&1 &
slowly is_saving
inside sacctmgr --immediate add user name=nobody account=users >/dev/null 2>&1 &
is_stored() {
  as slurm mariadb --no-defaults --skip-ssl --socket=/run/cluster-os-slurm-database/socket \
    --execute="SELECT name FROM slurm_acct_db.user_table" | grep -q nobody
}
slowly is_stored
cat "$state" >/dev/null
# slurmctld 24.11 can crash on a request that arrives while it starts again. On a node, the fencer then restarts it.
responds_or_restarts() {
  responds && return
  if ! grep --quiet --no-messages ^slurmctld "$root/proc/"[0-9]*/comm; then run_slurmctld & fi
  return 1
}
slowly responds_or_restarts
slowly knows nobody
knows nobody >"$seen/added-during-restart"
exit 0
