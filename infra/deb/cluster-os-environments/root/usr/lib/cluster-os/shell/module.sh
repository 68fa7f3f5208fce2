# shellcheck shell=sh
# The body of the function module until its first call.
. /usr/lib/cluster-os/shell/lmod.sh
module "$@"
