#!/bin/bash
# start NAME ADDRESS NODE_ADDRESS VERSION: runs a NAS in the network namespace NAME, with its own address on the LAN.
# It exports /mnt/nfs with this NFS version only. With version 4, Samba also serves /mnt/smb, with the password from standard input.
set -eu
name=$2 address=$3 node=$4 version=$5
readonly MAC=02:00:00:00:00:01

start() {
  ip netns add "$name"
  ip link add lan link eth0 netns "$name" type macvlan mode bridge
  # A host cannot reach its own macvlan. This link has no addresses, so its ends share one MAC address instead of using ARP.
  ip link add "veth-$name" address "$MAC" arp off type veth peer host address "$MAC" netns "$name"
  ip link set "veth-$name" addrgenmode none
  ip link set "veth-$name" up
  ip route add "$address/32" dev "veth-$name" src "$node"
  ip -netns "$name" -batch - <<END
link set lo up
link set lan up
link set host arp off up
address add $address/24 dev lan
route add $node/32 dev host src $address
END
  (umask 077 && cat >"/var/tmp/$name.password")
  systemd-run --unit="$name" --service-type=notify --property=NotifyAccess=all --property=PrivateMounts=yes \
    --property=TimeoutStartSec=300 --property="NetworkNamespacePath=/run/netns/$name" \
    --property='ExecStopPost=-unshare --mount sh -c "mount -t nfsd nfsd /proc/fs/nfsd && echo 0 >/proc/fs/nfsd/threads"' \
    bash "$0" serve "$name" "$address" "$node" "$version"
}

serve_smb() {
  mkdir -p /run/samba /var/lib/samba/private
  install -d -o backup /mnt/smb
  printf '%s\n' '[global]' 'server role = standalone server' 'disable netbios = yes' 'load printers = no' \
    '[scans]' 'path = /mnt/smb' 'read only = no' >/run/smb.conf
  sed p "/var/tmp/$name.password" | smbpasswd -c /run/smb.conf -s -a backup
  smbd --configfile=/run/smb.conf
  until [[ $(ss -Hltn 'sport = 445') ]]; do sleep 0.5; done
}

serve() {
  local path
  # systemd's socket is below /run.
  mount --mkdir --bind --make-private /run /var/tmp/nas-run
  for path in /run /mnt /var/lib/nfs /var/lib/samba; do mount -t tmpfs -o mode=0755 tmpfs "$path"; done
  mount --mkdir -t tmpfs -o mode=1777 tmpfs /mnt/nfs
  mount -t nfsd nfsd /proc/fs/nfsd
  mkdir /run/rpcbind /var/lib/nfs/v4recovery
  touch /var/lib/nfs/etab /var/lib/nfs/rmtab
  rpcbind -i
  # `insecure` accepts any source port, as some NAS products do, so the nodes must keep users away.
  exportfs -i -o "rw,insecure,no_subtree_check,fsid=$((4 - version))" "${address%.*}.0/24:/mnt/nfs"
  rpc.mountd --no-nfs-version $((7 - version))
  rpc.nfsd --no-nfs-version $((7 - version)) --grace-time 10 --lease-time 30 4
  if ((version == 4)); then serve_smb; fi
  rm "/var/tmp/$name.password"
  NOTIFY_SOCKET=/var/tmp/nas-run${NOTIFY_SOCKET#/run} systemd-notify --ready
  exec sleep infinity
}

"$1"
