/**
 * Setup that a child process must do itself between fork and exec, such as joining cgroups and mounting in its own namespace.
 * Node.js cannot do this, so these are small /bin/sh scripts that a lab writes to its state directory. All variable values are
 * passed as arguments.
 */

/**
 * launch LOG LOWER UPPER WORK ROOT CGROUPS COMMAND...: runs COMMAND with the overlay mounted at ROOT, and reruns it whenever it
 * exits with 133, systemd-nspawn's code for a reboot request. /run/systemd is a private tmpfs, because systemd-nspawn's files
 * there would otherwise stay forever on a host whose /run is on disk.
 */
export const LAUNCH_SCRIPT = `#!/bin/sh
set -eu
umask 077
exec >>"$1" 2>&1
umask 022
mount -t overlay overlay -o "lowerdir=$2,upperdir=$3,workdir=$4" "$5"
mkdir -p /run/systemd
mount -t tmpfs -o mode=755 tmpfs /run/systemd
cgroups=$6
shift 6
# Go daemons sleep for microseconds thousands of times a second, and each timer interrupt is expensive on a virtual host.
# Every process of the machine inherits this slack of 2 ms, which lets the kernel combine them.
echo 2000000 >/proc/self/timerslack_ns
boot=0
status=133
while [ "$status" = 133 ]; do
  boot=$((boot + 1))
  status=0
  (
    while read -r cgroup; do
      # Cgroup v2 allows no process in a cgroup that delegates its controllers to children, so each boot gets a new one.
      if [ -e "$cgroup/cgroup.subtree_control" ]; then
        cgroup="$cgroup/boot-$boot"
        mkdir -p "$cgroup"
      else
        # A real reboot leaves no cgroups behind. The kubelet would spend seconds on each stale one.
        find "$cgroup" -mindepth 1 -type d -delete || true
      fi
      echo 0 >"$cgroup/cgroup.procs"
    done <"$cgroups"
    exec "$@"
  ) || status=$?
done
exit "$status"
`;

/**
 * enter CGROUPS nsenter --target=PID ...: joins the cgroups that the file CGROUPS lists, one per line, and execs the command. On
 * a version 1 host it also joins PID's unified cgroup, so that the machine's BPF programs apply.
 */
export const ENTER_SCRIPT = `#!/bin/sh
set -eu
while read -r cgroup; do echo 0 >"$cgroup/cgroup.procs"; done <"$1"
if [ -s "$1" ] && [ -d /sys/fs/cgroup/unified ]; then
  while IFS=: read -r hierarchy _ path; do
    [ "$hierarchy" != 0 ] || echo 0 >"/sys/fs/cgroup/unified$path/cgroup.procs"
  done <"/proc/\${3#--target=}/cgroup"
fi
shift
exec "$@"
`;

/** laptop DIR COMMAND...: runs COMMAND in DIR/home with the resolver settings in DIR. Needs its own mount namespace. */
export const LAPTOP_SCRIPT = `set -eu
for file in resolv.conf nsswitch.conf; do
  if [ -e "/etc/$file" ]; then mount --bind "$1/$file" "/etc/$file"; fi
done
cd "$1/home"
shift
exec "$@"
`;

/**
 * install LOWER UPPER WORK ROOT DEB: installs a package into UPPER. Device nodes are created rather than bind-mounted, so that a
 * package's changes to /dev/null do not affect the host.
 */
export const INSTALL_SCRIPT = `#!/bin/sh
set -eu
mount -t overlay overlay -o "lowerdir=$1,upperdir=$2,workdir=$3" "$4"
mount -t proc proc "$4/proc"
mount -t tmpfs -o mode=755 tmpfs "$4/dev"
mount -t tmpfs -o mode=755 tmpfs "$4/run"
mount -t tmpfs -o mode=755 tmpfs "$4/mnt"
mknod -m 666 "$4/dev/null" c 1 3
mknod -m 666 "$4/dev/zero" c 1 5
mknod -m 666 "$4/dev/urandom" c 1 9
ln -s /proc/self/fd "$4/dev/fd"
: >"$4/mnt/package.deb"
mount --bind "$5" "$4/mnt/package.deb"
exec chroot "$4" /usr/bin/env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin LANG=C.UTF-8 DEBIAN_FRONTEND=noninteractive \\
  dpkg --force-unsafe-io --install /mnt/package.deb
`;

/**
 * finish LOWER UPPER WORK ROOT DATA SCRIPT: runs SCRIPT on top of the installed packages, for work that each machine would
 * otherwise do at its first boot. DATA backs /var/lib/containerd during the run, because container layers need a real file
 * system.
 */
export const FINISH_SCRIPT = `#!/bin/sh
set -eu
mount -t overlay overlay -o "lowerdir=$1,upperdir=$2,workdir=$3" "$4"
mount -t proc proc "$4/proc"
mount -t tmpfs -o mode=755 tmpfs "$4/dev"
mount -t tmpfs -o mode=755 tmpfs "$4/run"
mount -t tmpfs -o mode=755 tmpfs "$4/mnt"
mknod -m 666 "$4/dev/null" c 1 3
mknod -m 666 "$4/dev/zero" c 1 5
mknod -m 666 "$4/dev/urandom" c 1 9
ln -s /proc/self/fd "$4/dev/fd"
mkdir -p "$4/var/lib/containerd"
mount --bind "$5" "$4/var/lib/containerd"
: >"$4/mnt/finish"
mount --bind "$6" "$4/mnt/finish"
chroot "$4" /usr/bin/env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin LANG=C.UTF-8 /bin/sh /mnt/finish
umount --recursive "$4"
umask 022
mkdir -p "$2/var/lib"
chmod 711 "$5"
mv --no-target-directory "$5" "$2/var/lib/containerd"
`;

/**
 * tools TREE COMMAND...: execs COMMAND from another Debian tree. It sees the tree's programs and libraries, and the host's other
 * files at their usual paths. Needs its own mount namespace.
 */
export const TOOLS_SCRIPT = `#!/bin/sh
set -eu
mount --bind "$1/usr" /usr
if [ -e /etc/ld.so.cache ]; then mount --bind "$1/etc/ld.so.cache" /etc/ld.so.cache; fi
shift
exec "$@"
`;

/**
 * image TREE LOWER ROOT OUT LABEL DISK KERNEL INITRD: builds a disk image from overlay layers, and copies out the kernel and
 * initrd. The image is a sparse file, so it uses only as much space as its content.
 */
export const IMAGE_SCRIPT = `#!/bin/sh
set -eu
mount -t overlay overlay -o "lowerdir=$2" "$3"
mount --bind "$1/usr" /usr
mount --bind "$1/etc/ld.so.cache" /etc/ld.so.cache
truncate --size=32G "$4/$6"
mkfs.ext4 -q -F -L "$5" -m 0 -E assume_storage_prezeroed=1 -d "$3" "$4/$6"
cp "$3"/boot/vmlinuz-* "$4/$7"
cp "$3"/boot/initrd.img-* "$4/$8"
`;
