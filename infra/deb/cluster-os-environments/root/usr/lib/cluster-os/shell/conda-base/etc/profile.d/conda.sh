# shellcheck shell=sh
# For scripts that run: source "$(conda info --base)/etc/profile.d/conda.sh"
. /usr/lib/cluster-os/shell/init.sh
