# shellcheck shell=bash
# activate.sh PREFIX: runs the activation scripts of an environment's packages. Sourced by modulefiles and by `run`.
for cluster_os_script in "$1"/etc/conda/activate.d/*.sh; do
  if [ -f "$cluster_os_script" ]; then . "$cluster_os_script"; fi
done
unset cluster_os_script
