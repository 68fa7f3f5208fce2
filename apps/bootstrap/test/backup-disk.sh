#!/bin/bash
# Serves a disk whose scan does not end by itself, with the nodes' restic and rest-server, in an overlay of their tree that has only loopback.
# Usage, as root: backup-disk.sh TREE SCRIPT
set -eu
if [ $$ != 1 ]; then exec unshare --mount --propagation private --net --pid --fork --kill-child "$0" "$@"; fi
if [ $# = 2 ]; then
  mount -t tmpfs tmpfs /run
  mkdir /run/{upper,work,root}
  mount -t overlay overlay -o "lowerdir=$1,upperdir=/run/upper,workdir=/run/work" /run/root
  mount -t proc proc /run/root/proc
  mount --rbind /dev /run/root/dev
  cp "$0" /run/root/test
  cp "$2" /run/root/backup-disk
  ip link set lo up
  exec chroot /run/root env --ignore-environment PATH=/usr/local/bin:/usr/sbin:/usr/bin /test
fi

await() {
  for _ in {1..600}; do
    if "$@"; then return; fi
    sleep 0.1
  done
  echo "timed out: $*" >&2
  exit 1
}

serve() {
  /backup-disk /serve "$device" 127.0.0.1:295 >&2 &
  server=$!
  await test -e /scanning
  rm /scanning
  await curl --silent --output /dev/null 127.0.0.1:295
}

stop() {
  kill "$server"
  wait "$server"
  mountpoint --quiet /serve/disk || echo "unmounted"
}

# A repository that root wrote on another computer.
export RESTIC_PASSWORD=secret RESTIC_REST_USERNAME=backup RESTIC_REST_PASSWORD=secret
mkdir /files /serve
restic --quiet --no-cache --repo /files/restic init
echo thesis | restic --quiet --no-cache --repo /files/restic backup --stdin
mkfs.ext4 -q -d /files /disk 32M >&2
device=$(losetup --find --show /disk)
# The kernel detaches the device when this shell ends.
exec 3<"$device"
losetup --detach "$device"
echo "backup:{SHA}$(printf secret | openssl sha1 -binary | base64)" >/serve/htpasswd
touch --date=tomorrow /serve/request
cat >/usr/local/bin/chown <<'END'
#!/bin/sh
case "$PWD/ $*" in */data/??/*)
  touch /scanning
  until [ -e /fast ]; do sleep 0.1; done
esac
exec /usr/bin/chown "$@"
END
chmod +x /usr/local/bin/chown

serve
stop

serve
restic --quiet --no-cache --repo rest:http://127.0.0.1:295/ dump latest stdin 2>/errors &
reader=$!
await grep --quiet retrying /errors
touch /fast
wait "$reader"
stop
