# shellcheck shell=sh
# Provides the cluster's software environments through `module` and `conda activate`.
if [ -r /usr/lib/cluster-os/shell/init.sh ]; then . /usr/lib/cluster-os/shell/init.sh; fi
