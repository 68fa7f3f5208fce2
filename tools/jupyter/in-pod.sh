#!/bin/bash
# in-pod.sh ROOT DIRECTORY: for tests. Runs $SCRIPT as a user in the notebook image's ROOT, with the environment that the server
# gives its kernels. DIRECTORY has the staged package and the user's home. See sandbox.sh.
set -euo pipefail
. "$(dirname "$0")/../../libs/slurm/test/sandbox.sh"
directory=$2 server=/usr/lib/cluster-os/jupyter
mkdir -p "$root$server" "$root/home/ada" "$directory/home"
chown 10000:10000 "$directory/home"
chmod 1777 "$root/dev/shm"
mkdir "$root/dev/pts" && ln -s pts/ptmx "$root/dev/ptmx"
mount -t devpts -o newinstance,ptmxmode=0666 devpts "$root/dev/pts"
mount --bind -o ro "$directory/package$server" "$root$server"
mount --bind "$directory/home" "$root/home/ada"
echo "ada:x:10000:10000::/home/ada:/bin/bash" >>"$root/etc/passwd"
chroot --userspec=10000:10000 "$root" env -i -C /home/ada HOME=/home/ada PATH="$server/bin:/usr/bin" python -I -c '
import os, sys
from cluster_os_hub.server import user_environment
os.execve("/bin/bash", ["bash", "-ec", sys.argv[1]], user_environment(os.environ))' "$SCRIPT"
