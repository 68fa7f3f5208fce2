# shellcheck shell=bash
# source-command.sh activate|deactivate ARGUMENTS: prefers the file that bash would have found without ours in /usr/bin,
# such as that of a venv in the current directory.
cluster_os_source() {
  local cluster_os_command=$1 cluster_os_paths cluster_os_path
  shift
  IFS=: read -r -a cluster_os_paths <<<"$PATH:."
  for cluster_os_path in "${cluster_os_paths[@]/%//$cluster_os_command}"; do
    if [ -f "$cluster_os_path" ] && [ ! "$cluster_os_path" -ef "/usr/bin/$cluster_os_command" ]; then
      . "$cluster_os_path"
      return
    fi
  done
  . /usr/lib/cluster-os/shell/init.sh
  conda "$cluster_os_command" "$@"
}
cluster_os_source "$@"
