# shellcheck shell=sh
# The body of the function ml until its first call.
. /usr/lib/cluster-os/shell/lmod.sh
ml "$@"
