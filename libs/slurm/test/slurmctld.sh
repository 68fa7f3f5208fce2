#!/bin/bash
# slurmctld.sh TREE DIR: runs SLURM with the configurations in DIR (see sandbox.sh). slurmctld starts with DIR/first and is
# reconfigured to DIR/second. DIR/bad and DIR/database get trial runs. The results are written to DIR/seen.
set -euo pipefail
. "$(dirname "$0")/sandbox.sh"
libexec=$(dirname "$0")/../../../infra/systemd/libexec

start_slurmctld
inside slurmd -D -Z -N n-a --conf-server slurmctl --conf "CPUs=2 RealMemory=6144 Feature=partition_gpu" >"$seen/slurmd.log" 2>&1 &
eventually idle

inside scontrol show config >"$seen/config"
inside scontrol show partitions --oneliner >"$seen/partitions"
inside sbatch --hold --wrap true >/dev/null
inside sbatch --wrap "sleep 60" >/dev/null
runs() { inside squeue --noheader --states=R | grep -q .; }
eventually runs
# After the submission is saved, the job's start is not saved automatically. A no-op update triggers the save.
saved() { stat -c %y "$root/var/lib/slurm/slurmctld/job_state"; }
sleep 6 && pending=$(saved)
inside scontrol update JobId=2 JobName=wrap
has_saved() { [ "$(saved)" != "$pending" ]; }
eventually has_saved
inside scontrol update nodename=n-a state=drain reason="cluster-os: cordoned in Kubernetes"
inside scontrol show nodes --json >"$seen/nodes.json"
inside env SLURM_TIME_FORMAT=%s squeue --format="%A|%T|%S|%r" >"$seen/jobs.txt"
inside sbatch --gres=gpu:1 --wrap true >"$seen/gpu" 2>&1 || true
inside sbatch --mem=7G --wrap true >"$seen/memory" 2>&1 || true
inside scontrol show job 2 --oneliner >"$seen/job"

controller() { cat "$root/run/slurmctld/slurmctld.pid"; }
before=$(controller)
take second
inside scontrol reconfigure >"$seen/reconfigured" 2>&1
eventually responds
inside scontrol show partitions --oneliner >"$seen/partitions-after"
inside squeue --noheader --states=all --Format=State >"$seen/states-after"
# The trials run beside the first slurmctld without affecting it, using the same script as node-agent.
install "$libexec/try-slurmctld" "$root/usr/bin/"
for name in bad database; do
  cp -r "$dir/$name" "$root/var/lib/slurm/tried"
  inside timeout --signal=KILL 60 try-slurmctld /var/lib/slurm/tried >"$seen/tried-$name" 2>&1 && code=0 || code=$?
  echo "ended with $code" >>"$seen/tried-$name"
  rm -r "$root/var/lib/slurm/tried"
done
if [ "$before" = "$(controller)" ] && kill -0 "$before"; then echo same; else echo other; fi >"$seen/process"

# A slurmctld that resumes from before a job's start starts that job twice. The job is submitted while the partition is down, is
# saved as pending, and starts in the seconds before the next save.
take first
inside scontrol reconfigure && eventually responds
inside scancel --state=PENDING --user=root && inside scancel --state=RUNNING --user=root
inside scontrol update nodename=n-a state=resume
eventually idle
inside scontrol update partitionname=all state=down
inside sbatch --wrap "sleep 60" >/dev/null
sleep 6 && pending=$(saved)
inside sbatch --hold --wrap true >/dev/null
eventually has_saved
inside scontrol update partitionname=all state=up
eventually runs
# This job ID is returned to the user but not saved.
inside sbatch --parsable --hold --wrap true >"$seen/last-id"
kill -9 "$(controller)"
install "$libexec/start-slurmctld" "$root/usr/bin/"
inside setpriv --reuid=slurm --regid=slurm --clear-groups start-slurmctld -D >"$seen/slurmctld-again.log" 2>&1 &
refused() { inside squeue --noheader --Format=Reason:40 | grep -q "launch failed" && inside sinfo --noheader --Format=StateLong | grep -q drained; }
eventually refused
inside scontrol show nodes --json >"$seen/nodes-refused.json"
inside env SLURM_TIME_FORMAT=%s squeue --format="%A|%T|%S|%r" >"$seen/jobs-refused.txt"
# Two clients request the completed jobs: another node of the mesh, and a pod, which has a separate route.
install "$libexec/print-completions" "$root/usr/bin/"
mkdir -p "$root/var/lib/slurm/controller" && cp "$root/etc/slurm/slurm.conf" "$root/var/lib/slurm/controller/"
ip link add cos0 type veth peer name cos1 && ip link set cos0 up
for network in 10.99.0.0/16 10.112.0.0/12; do ip route add "$network" dev cos0; done
inside env REMOTE_ADDR=10.99.0.7 print-completions >"$seen/completions-node"
inside env REMOTE_ADDR=10.112.1.7 print-completions >"$seen/completions-pod"

inside sbatch --parsable --hold --wrap true >"$seen/next-id"
inside squeue --noheader --format=%A >"$seen/ids"
# Simulates a kill while job_state is being replaced, which leaves only job_state.old. The following starts then fail.
last=$(controller) && kill -9 "$last"
while kill -0 "$last" 2>/dev/null; do sleep 0.1; done
mv "$root/var/lib/slurm/slurmctld/job_state" "$root/var/lib/slurm/slurmctld/job_state.old"
take bad
for _ in 1 2 3; do
  inside setpriv --reuid=slurm --regid=slurm --clear-groups start-slurmctld -D >>"$seen/failed" 2>&1 || true
  od --address-radix=n --format=u4 --endian=big --skip-bytes=31 --read-bytes=4 "$root/var/lib/slurm/slurmctld/job_state" >>"$seen/ids-after"
done
exit 0
