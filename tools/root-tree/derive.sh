#!/bin/bash
# derive.sh BASE OUT COMMAND...: runs COMMAND in a chroot of the Debian tree BASE, which stays unchanged, and writes the result
# to the new directory OUT. The chroot has the repository's infra directory at /run/build/infra. Needs root.
#
# Unchanged files in OUT are hard links to those in BASE, so OUT takes only the space of the changes and outlives BASE.
# Never write to a file in either tree: mount an overlay on it.
set -euo pipefail
umask 022
. "$(dirname "$(readlink -f "$0")")/lib.sh"
# As process 1 of its own namespaces, a killed build leaves neither a mount nor a process behind.
if [ $$ != 1 ] || [ -z "${IS_ISOLATED:-}" ]; then
  enable_emulation
  IS_ISOLATED=1 exec unshare --mount --propagation private --uts --pid --mount-proc --kill-child "$0" "$@"
fi
base=$1 out=$2

work=$(mktemp -d "$out.XXXXXX")
tree="$work/tree"
install -d -m 755 "$tree" "$work"/{upper,overlay}
mount_overlay() { mount -t overlay overlay -o "lowerdir=$base,upperdir=$work/upper,workdir=$work/overlay,index=off" "$tree"; }

mount_overlay
prepare_chroot "$tree"
in_chroot "$tree" "${@:3}"
umount --recursive "$tree"

mount_overlay
rsync --archive --hard-links --xattrs --acls --sparse --numeric-ids --modify-window=-1 --link-dest="$base" "$tree/" "$out"
umount "$tree"
rm -rf --one-file-system "$work"
