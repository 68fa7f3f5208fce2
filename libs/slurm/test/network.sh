#!/bin/bash
# network.sh TREE DIR: runs MPI jobs on two nodes, n-a and n-b, that share a LAN which rejects TCP and a point-to-point
# mesh interface. See sandbox.sh. DIR/first is the configuration, DIR/package the files of cluster-os-slurm, and
# DIR/seen receives the output of each check.
set -euo pipefail
. "$(dirname "$0")/sandbox.sh"
here=$(dirname "$0")
chmod 1777 "$root/dev/shm"
ln -s /proc/self/fd "$root/dev/fd"
mkdir "$root/dev/pts" && mount -t devpts -o newinstance devpts "$root/dev/pts" && ln -s pts/ptmx "$root/dev/ptmx"
mount -t sysfs sysfs "$root/sys"

unshare --net --uts --mount sleep infinity &
b=$!
has_own_network() { [ "$(readlink "$root/proc/$b/ns/net")" != "$(readlink "$root/proc/self/ns/net")" ]; }
eventually has_own_network
on_b() { nsenter --net="$root/proc/$b/ns/net" --uts="$root/proc/$b/ns/uts" --mount="$root/proc/$b/ns/mnt" "$@"; }
on_a() { "$@"; }
ip link set eth1 netns "$b"
on_b ip address add 10.99.0.2/24 dev eth1
on_b ip link set eth1 up
on_b ip link set lo up
on_b hostname n-b
on_b umount "$root/sys"
on_b mount -t sysfs sysfs "$root/sys"
for path in tmp dev/shm; do on_b mount -t tmpfs -o mode=1777 tmpfs "$root/$path"; done

# join NODE NUMBER PEER: the mesh, as a tun device whose packets cross the LAN in UDP, and the firewall.
join() {
  "$1" python3 "$(realpath "$here")/tunnel.py" cos0 "10.99.0.$2" "10.99.0.$3" &
  eventually "$1" ip link set cos0 up mtu 1420
  "$1" ip address add "10.86.0.$2/32" dev cos0
  "$1" ip route add 10.86.0.0/16 dev cos0 src "10.86.0.$2"
  "$1" ip rule add to "10.99.0.$3" ipproto tcp prohibit
}
join on_a 1 2
join on_b 2 1
printf '127.0.0.1 localhost\n10.86.0.1 slurmctl\n10.86.0.1 n-a\n10.86.0.2 n-b\n0.0.0.0 anyaddr\n' >"$root/etc/hosts"
mkdir -p "$root/usr/lib/cluster-os"
start_slurmctld
for path in run/slurm var/lib/slurm/slurmd; do on_b mount -t tmpfs tmpfs "$root/$path"; done
slurmd() { "$1" chroot "$root" slurmd -D -Z "${@:2}" --conf-server slurmctl --conf "CPUs=2 RealMemory=1000" >>"$seen/slurmd-$1.log" 2>&1 & }
slurmd on_a -N n-a
slurmd on_b
both_idle() { [ "$(inside sinfo --noheader --Node --states=idle | wc -l)" = 2 ]; }
eventually both_idle

# While the epilog of the last job runs, srun would report that it is queued.
is_empty() { [ -z "$(inside squeue --noheader)" ]; }
# check NAME COMMAND: runs a shell command on n-a with an empty environment, and records its output and exit code.
check() {
  local code=0
  eventually is_empty
  timeout --kill-after=5 90 chroot "$root" env -i PATH=/usr/bin:/usr/sbin HOME=/root OMPI_ALLOW_RUN_AS_ROOT=1 \
    OMPI_ALLOW_RUN_AS_ROOT_CONFIRM=1 bash -c "$2" >"$seen/$1" 2>&1 </dev/null || code=$?
  echo "exit $code" >>"$seen/$1"
}
check without-plugin "srun -N2 true"
cp -r "$dir/package/." "$root/"

# The upgrade restarts slurmd with an explicit name, here under another host name and during a job.
inside sbatch --nodelist=n-b --output=/root/survivor --wrap "until [ -e /root/go ]; do sleep 0.1; done; echo survived" >/dev/null
eventually test -e "$root/root/survivor"
started() { inside scontrol show node n-b | grep -o 'SlurmdStartTime=.*'; }
before=$(started)
pid=$(on_b cat "$root/run/slurm/slurmd.pid") && kill "$pid"
while kill -0 "$pid" 2>/dev/null; do sleep 0.1; done
sleep 1 # SLURM reports start times in whole seconds.
on_b hostname other
slurmd on_b -N n-b
restarted() { [ "$(started)" != "$before" ]; }
eventually restarted
touch "$root/root/go"
eventually both_idle
check survivor "cat /root/survivor; scontrol show job 2 | grep -o 'JobState=[A-Z]*'"
check nodes "sinfo --noheader --Node --format=%N"
check renamed "srun --nodelist=n-b printenv SLURMD_NODENAME"

cat >"$root/root/sum.py" <<'END'
from mpi4py import MPI
total = MPI.COMM_WORLD.allreduce(len(MPI.COMM_WORLD.alltoall([bytes(200000)] * MPI.COMM_WORLD.size)))
if MPI.COMM_WORLD.rank == 0:
    print("sum", total)
END
sum="python3 /root/sum.py"
check srun "srun -N2 -n4 $sum"
on_b hostname n-b
check no-defaults "CLUSTER_OS_JOB_INTERFACE=none srun --kill-on-bad-exit -N2 $sum"
check export-none "sbatch --quiet --wait --export=NONE --output=/root/out --wrap 'printenv GLOO_SOCKET_IFNAME'; cat /root/out"
check mpirun "sbatch --quiet --wait -N2 --output=/root/out --wrap 'mpirun --bind-to none $sum'; cat /root/out"
check ucx "OMPI_MCA_pml=ucx OMPI_MCA_pml_ucx_tls=any OMPI_MCA_pml_ucx_devices=any srun -N2 $sum"
check login "bash -lc 'printenv NCCL_SOCKET_IFNAME; mpirun --oversubscribe -n 2 $sum'"
check own-value "bash -lc 'NCCL_SOCKET_IFNAME=eth0 srun printenv NCCL_SOCKET_IFNAME'"
check own-exclude "bash -lc 'OMPI_MCA_btl_tcp_if_exclude=lo,eth0,eth1 srun -N2 $sum'"
mkdir -p "$root/run/sshd" && inside ssh-keygen -A >/dev/null
mkdir -p "$root/root/.ssh" && inside ssh-keygen -q -t ed25519 -N "" -f /root/.ssh/id_ed25519
cp "$root/root/.ssh/id_ed25519.pub" "$root/root/.ssh/authorized_keys"
printf 'StrictHostKeyChecking no\nLogLevel ERROR\n' >"$root/root/.ssh/config"
on_b chroot "$root" /usr/sbin/sshd -o UsePAM=no
eventually inside ssh n-b true
# PRRTE can lose a harmless race with ssh, and then warns about setpgid.
check ssh "set -o pipefail; ssh n-b printenv GLOO_SOCKET_IFNAME; bash -lc 'mpirun --host slurmctl,n-b --bind-to none $sum' 2>&1 | grep -v setpgid"

# direct NODE INTERFACE: what node-agent and the firewall do for mpiNetwork: Direct.
direct() {
  "$1" mount --mkdir -t tmpfs tmpfs "$root/run/cluster-os-slurm-node"
  echo "$2 10.99.0.0/24 61000 61999" | "$1" tee "$root/run/cluster-os-slurm-node/mpi-network" >/dev/null
  for end in sport dport; do "$1" ip rule add ipproto tcp "$end" 61000-61999 lookup main; done
}
direct on_a eth0
direct on_b eth1
cat "$root/root/sum.py" - >"$root/root/path.py" <<'END'
    import subprocess
    # Rank 0 runs on the node that registered first, which can be either.
    between = "( src 10.99.0.1 and dst 10.99.0.2 ) or ( src 10.99.0.2 and dst 10.99.0.1 )"
    print("LAN" if subprocess.check_output(["ss", "-Htn", "state", "established", between]) else "mesh")
MPI.COMM_WORLD.barrier()
END
path="python3 /root/path.py"
check direct "bash -lc 'srun -N2 $path && salloc --quiet -N2 mpirun --bind-to none $path'"
check direct-ucx "OMPI_MCA_pml=ucx OMPI_MCA_pml_ucx_tls=any OMPI_MCA_pml_ucx_devices=any srun -N2 $path"
check direct-declined "bash -lc 'CLUSTER_OS_JOB_INTERFACE=cos0 srun -N2 $path'"
for on in on_a on_b; do "$on" truncate --size=0 "$root/run/cluster-os-slurm-node/mpi-network"; done

mkdir "$root/root/.openmpi" && echo "btl_tcp_if_exclude = lo,eth0,eth1" >"$root/root/.openmpi/mca-params.conf"
check own-file "srun -N2 $sum"
printf '#!/bin/sh\necho "export IDS=$(id -ru):$(id -u)"\n' >"$root/usr/lib/cluster-os/libexec/network-defaults"
check user "setpriv --reuid=nobody --regid=nogroup --clear-groups salloc --quiet srun printenv IDS"
rm "$root/usr/lib/cluster-os/libexec/network-defaults"
check broken "srun --nodelist=n-a echo ran"
eventually both_idle
exit 0
