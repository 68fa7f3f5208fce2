#!/bin/bash
# database.sh TREE DIR: runs SLURM with MariaDB (see sandbox.sh). SLURM starts with DIR/plain and is reconfigured to DIR/conf.
# DIR/slurmdbd.conf configures slurmdbd, DIR/keys is the authentication key, and DIR/login.sql creates slurmdbd's database user.
# The results are written to DIR/seen.
set -euo pipefail
. "$(dirname "$0")/sandbox.sh"
mkdir -p "$root/etc/slurm" "$root/run/"{munge,slurmctld,slurmdbd,slurm,mysqld} "$root/var/lib/munge" "$root/var/log/munge" "$root/var/log/slurm" "$root/var/lib/slurm/"{slurmctld,slurmd,database}
cp "$dir/plain"/*.conf "$root/etc/slurm/"
install "$(dirname "$0")/../../../infra/systemd/libexec/start-slurmctld" "$root/usr/bin/"
inside chown -R slurm:slurm /var/log/slurm /var/lib/slurm /run/slurmctld /run/slurmdbd
inside chown -R munge:munge /etc/munge /run/munge /var/lib/munge /var/log/munge
inside chown -R mysql:mysql /run/mysqld /var/lib/mysql
if grep -q "^AuthType=auth/slurm" "$dir/slurmdbd.conf"; then
  install --owner="$(inside id -u slurm)" --mode=0400 "$dir/keys" "$root/etc/slurm/slurm.jwks"
  export SLURM_SACK_JWKS=/etc/slurm/slurm.jwks
  start_sackd
else
  install --owner="$(inside id -u munge)" --mode=0400 "$dir/keys" "$root/etc/munge/munge.key"
  inside setpriv --reuid=munge --regid=munge --clear-groups munged
fi
install --owner="$(inside id -u slurm)" --mode=0600 "$dir/slurmdbd.conf" "$root/var/lib/slurm/database/slurmdbd.conf"

inside mariadbd --user=mysql --bind-address=10.99.0.1 >"$seen/mariadb.log" 2>&1 &
takes_login() { inside mariadb <"$dir/login.sql"; }
eventually takes_login
as_slurm() { inside setpriv --reuid=slurm --regid=slurm --clear-groups "$@"; }
start_slurmdbd() { as_slurm env SLURM_CONF=/var/lib/slurm/database/slurm.conf slurmdbd -D >>"$seen/slurmdbd.log" 2>&1 & }
start_slurmdbd
start() { as_slurm start-slurmctld -D >>"$seen/slurmctld.log" 2>&1 & }
start
eventually responds
inside slurmd -D -Z -N n-a --conf-server slurmctl --conf "CPUs=2 RealMemory=8000" >"$seen/slurmd.log" 2>&1 &
eventually idle
cp "$dir/conf"/* "$root/etc/slurm/"
has_database() { inside sacctmgr --noheader --parsable2 show cluster; }
eventually has_database
rm -f "$root/var/lib/slurm/slurmctld/clustername"
inside scontrol reconfigure
eventually responds
eventually idle
inside sbatch --chdir=/tmp --wrap "exit 3" >/dev/null
ended() { inside sacct --noheader --parsable2 --allocations --format=JobID,State,ExitCode | grep FAILED; }
eventually ended
# A job that finishes while slurmdbd is down is recorded later.
last=$(cat "$root/run/slurmdbd/slurmdbd.pid") && kill -9 "$last"
inside sbatch --wait --chdir=/tmp --wrap "exit 4" >/dev/null || true
start_slurmdbd
both_ended() { ended && [ "$(ended | wc -l)" = 2 ]; }
eventually both_ended
ended >"$seen/ended"
# A different or recreated database has another ID for the cluster.
last=$(cat "$root/run/slurmctld/slurmctld.pid") && kill "$last"
while kill -0 "$last" 2>/dev/null; do sleep 0.1; done
inside mariadb --execute="UPDATE slurm_acct_db.cluster_table SET id = id + 1"
for _ in 1 2; do
  start
  wait -n $! || true
done &
eventually responds
exit 0
