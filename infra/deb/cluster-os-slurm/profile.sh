# shellcheck shell=sh
# Points MPI and other communication libraries at the Cluster-OS mesh, unless you have set their variables yourself.
if [ -x /usr/lib/cluster-os/libexec/network-defaults ]; then
  while read -r cluster_os_verb cluster_os_variable; do
    case $cluster_os_verb in
      export) export "${cluster_os_variable?}" ;;
      unset) unset "$cluster_os_variable" ;;
    esac
  done <<END
$(/usr/lib/cluster-os/libexec/network-defaults)
END
  unset cluster_os_verb cluster_os_variable
fi
