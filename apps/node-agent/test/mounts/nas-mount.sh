#!/bin/bash
# PROGRAM ROOT CASE: runs libexec/nas-mount in namespaces of its own. A tmpfs stands for the share, because the host may lack NFS.
set -eu
program=$1
export NAS_MOUNT_ROOT=$2
mount -t tmpfs tmpfs "$2"
mount --make-shared "$2"
cd "$2"
declared=var/lib/cluster-os-mounts
mkdir -p $declared dev/cluster-os-mounts run/cluster-os-metrics

declare_share() { printf '%s\n' "revision=$1" "type=$2" 'source=nas:/with space' "options=$3" >$declared/data; }
await() { until grep -qsx "$1" run/cluster-os-mounts/data.state; do sleep 0.1; done; }
show() { tail -qn 1 run/cluster-os-mounts/data.state run/cluster-os-metrics/mount-data.prom; }
watch() { "$program" watch data >/dev/null & }
stop() {
  "$program" stop data
  echo "left: $(grep -c " $PWD/" /proc/self/mountinfo) mounts, files: $(find nas dev/* run/cluster-os-metrics -mindepth 1 | paste -sd " ")"
}

life() {
  mkdir nas
  # As in a pod that already runs.
  coproc unshare --mount --propagation slave sh -c 'echo; read -r _; cat nas/data/file; read -r _; ls nas; echo end'
  exec 7<&"${COPROC[0]}" 8>&"${COPROC[1]}"
  read -r _ <&7
  declare_share 1 tmpfs rw,nosuid,nodev
  watch
  await Mounted
  show
  findmnt --noheadings --output VFS-OPTIONS --mountpoint "$PWD/nas/data"
  stat --file-system --format='first mount: %T' "$(findmnt --noheadings --first-only --output TARGET --source 'nas:/with space')"
  echo 'seen in the pod' >nas/data/file
  echo >&8
  head -n 1 <&7
  rm $declared/data
  wait $! || echo "status $?"
  stop
  echo >&8
  cat <&7
}

change() {
  declare_share 1 tmpfs size=wrong
  watch
  await Failed
  show | sed "s|$PWD||"
  declare_share 2 tmpfs ro
  wait $!
  "$program" stop data
  watch
  await Mounted
  touch nas/data/file 2>&1 || true
}

occupied() {
  mkdir -p nas/data
  mount -t ramfs own nas/data
  touch nas/data/own
  declare_share 1 tmpfs rw
  watch
  await Failed
  show
  kill $!
  stop
}

hang() {
  declare_share 1 tmpfs rw
  watch
  await Mounted
  # A FUSE file system whose server never responds.
  exec 9<>/dev/fuse
  mount --internal-only -t fuse -o fd=9,rootmode=40000,user_id=0,group_id=0 silent nas/data
  await Unavailable
  show
  umount --lazy --no-canonicalize --internal-only "$PWD/nas/data"
  await Mounted
  show
}

# systemd's part is played by a script: the share has a stop job for as long as it is mounted. $1 is its state.
begin_shutdown() {
  declare_share 1 tmpfs rw
  watch
  await Mounted
  kill $!
  mkdir bin
  printf '%s\n' '#!/bin/sh' "case \$1 in is-*) echo $1 ;; *) grep ' $PWD/nas/data ' /proc/self/mountinfo ;; esac" >bin/systemctl
  chmod +x bin/systemctl
  PATH=$PWD/bin:$PATH "$program" stop data &
  sleep 2
  kill -0 $! && echo 'waits for the users'
}

shutdown() {
  begin_shutdown stopping
  umount nas/data
  wait $!
  grep -c " $PWD/" /proc/self/mountinfo || true
}

# A dead share can block systemd.
dead_at_shutdown() {
  begin_shutdown ''
  exec 9<>/dev/fuse
  mount --internal-only -t fuse -o fd=9,rootmode=40000,user_id=0,group_id=0 silent dev/cluster-os-mounts/data
  wait $!
}

connect() {
  local who=$1
  shift
  if "$@" bash -c ': </dev/tcp/192.0.2.2/2049' 2>/dev/null; then echo "$who connects"; else echo "$who is refused"; fi
}

# Creates a network namespace behind an interface of this one, and prints the ID of a process in it.
neighbour() {
  local name=$1 network=$2
  unshare --net sleep infinity >/dev/null &
  until [[ $(cat "/proc/$!/comm") == sleep ]]; do sleep 0.05; done
  ip link add "$name" up type veth peer eth0 netns $!
  ip address add "$network.1/24" dev "$name"
  nsenter --target $! --net sh -ec "ip link set eth0 up; ip address add $network.2/24 dev eth0; ip route add default via $network.1"
  echo $!
}

filter() {
  local nas pod
  ip link set lo up
  echo 1 >/proc/sys/net/ipv4/ip_forward
  nas=$(neighbour lan 192.0.2) pod=$(neighbour cni0 198.51.100)
  nsenter --target "$nas" --net python3 -c 'import socket, time; s = socket.create_server(("", 2049)); time.sleep(600)' &
  until [[ $(connect root env) == *connects ]]; do sleep 0.1; done
  for state in declared removed; do
    if [[ $state == declared ]]; then declare_share 1 nfs rw; else rm $declared/data; fi
    "$program" stop other
    connect "$state: root" env
    connect "$state: a user" setpriv --reuid=10000
    connect "$state: a pod" nsenter --target "$pod" --net
  done
}

try() {
  printf '%s\n' type=tmpfs source=nas:/ options=rw | "$program" try && echo works
  printf '%s\n' type=tmpfs source=nas:/ options=size=wrong | "$program" try 2>&1 || echo "status $?"
  printf '%s\n' type=cifs source=//nas/share options=rw username=lab | "$program" try 2>&1 || echo "status $?"
  echo "left: $(find run/cluster-os-mounts -mindepth 1)."
}

"$3"
