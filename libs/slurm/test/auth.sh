#!/bin/bash
# auth.sh TREE DIR: runs SLURM with auth/slurm (see sandbox.sh). DIR/slurm is the configuration, and DIR/munge the same with
# munge. DIR/keys/1 to 4 are slurm.jwks at each step of a key rotation. The results are written to DIR/seen.
set -euo pipefail
. "$(dirname "$0")/sandbox.sh"
jwks=/etc/slurm/slurm.jwks controller=/var/lib/slurm/controller
mkdir -p "$root/etc/slurm" "$root/run/"{slurmctld,slurm} "$root/var/log/slurm" "$root/var/lib/slurm/"{slurmctld,slurmd} "$root$controller"
inside chown -R slurm:slurm /var/log/slurm /var/lib/slurm /run/slurmctld
inside useradd --uid 2000 ada
take() { install --owner="$(inside id -u slurm)" --mode=0400 "$dir/keys/$1" "$root$jwks.draft" && mv "$root$jwks.draft" "$root$jwks"; }
export SLURM_CONF=$controller/slurm.conf
controller() { inside setpriv --reuid=slurm --regid=slurm --clear-groups env SLURM_SACK_JWKS=$jwks slurmctld -D -f $controller/slurm.conf; }

# If SLURM_SACK_JWKS is set, SLURM signs with those keys regardless of its configuration.
take 1 && cp "$dir/munge"/*.conf "$root$controller/"
controller >"$seen/mixed" 2>&1 && echo accepted >>"$seen/mixed"
rm -rf "$root/var/lib/slurm/slurmctld/"*

start_sackd
cp "$dir/slurm"/*.conf "$root$controller/"
install "$(dirname "$0")/../../../infra/systemd/libexec/try-slurmctld" "$root/usr/bin/"
inside env SLURM_SACK_JWKS=$jwks timeout --signal=KILL 60 try-slurmctld $controller >"$seen/tried" 2>&1 && echo accepted >>"$seen/tried"
controller >"$seen/slurmctld.log" 2>&1 &
eventually responds
# As under systemd, slurmd replaces itself with a new process on reload. Nothing listens on the notification socket.
env -u SLURM_CONF SLURM_SACK_JWKS=$jwks NOTIFY_SOCKET=/run/nobody chroot "$root" slurmd -v --systemd -Z -N n-a --conf-server slurmctl --conf "CPUs=2 RealMemory=8000" >"$seen/slurmd.log" 2>&1 &
unset SLURM_CONF
eventually idle
as_ada() { inside setpriv --reuid=ada --regid=ada --clear-groups --reset-env "$@"; }
as_ada srun --chdir=/tmp id --user --name >"$seen/user"
inside groupadd --users ada physics
has_group() { as_ada srun --quiet --chdir=/tmp id --groups --name | grep physics >"$seen/groups"; }
eventually has_group
inside sbatch --chdir=/tmp --output=/dev/null --wrap "until [ -e /tmp/last ]; do srun true || exit 1; sleep 0.2; done" >/dev/null
runs() { inside squeue --noheader --states=R | grep -q .; }
eventually runs
takeovers() { grep --count "Relinquishing control to new" "$seen/$1.log" || true; }
has_reloaded() { [ "$(takeovers "$1")" -gt "$2" ]; }
# Looks up the PID in the sandbox's own /proc.
reload() { kill -HUP "$(inside pidof -s "$1")"; }
for step in 2 3 4; do
  take $step
  of_slurmd=$(takeovers slurmd) of_sackd=$(takeovers sackd)
  inside scontrol reconfigure
  reload sackd
  eventually has_reloaded slurmd "$of_slurmd"
  eventually has_reloaded sackd "$of_sackd"
  as_ada srun --chdir=/tmp true && echo $step >>"$seen/steps"
done
touch "$root/tmp/last"
ended() { ! runs; }
eventually ended
inside scontrol show job 2 >"$seen/job"

# Like srun, a client has connected to slurmd but its message is not signed yet. slurmd then reloads and waits for that message.
eventually idle
of_slurmd=$(takeovers slurmd) lines=$(wc -l <"$seen/slurmd.log")
exec 3<>/dev/tcp/10.99.0.1/6818
# Connections are accepted in order, so once this command returns, slurmd has accepted the previous one.
inside scontrol show slurmd >/dev/null
reload slurmd
waits() { tail -n "+$((lines + 1))" "$seen/slurmd.log" | grep "waiting on .* active threads"; }
eventually waits
if as_ada sinfo >/dev/null && ! has_reloaded slurmd "$of_slurmd"; then echo meanwhile; else echo "not before it gave up"; fi >"$seen/signed"
exit 0
