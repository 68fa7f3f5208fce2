# shellcheck shell=bash disable=SC2168
# The body of the function conda, in bash and dash: translates the conda commands of job scripts to modules.
local cluster_os_name cluster_os_path

# A conda that the user installed gets every command.
cluster_os_path=$(unset -f conda && command -v conda) || true
case $cluster_os_path in
  /opt/cluster-os/envs/*) ;;
  /*)
    "$cluster_os_path" "$@"
    return
    ;;
esac

# This function makes `command -v conda || source .../conda.sh` skip the user's own conda, so look for that here.
case "${1-} ${2-}" in
  activate\ *) cluster_os_name=${2:-base} ;;
  "run -n" | "run --name") cluster_os_name=${3-} ;;
  run\ --name=*) cluster_os_name=${2#*=} ;;
  *) cluster_os_name=${LMOD_FAMILY_SOFTWARE_ENVIRONMENT-} ;;
esac
cluster_os_path=$(/bin/sh /usr/lib/cluster-os/shell/find-conda.sh "$cluster_os_name") || true
if [ -n "$cluster_os_path" ]; then
  unset -f conda
  # shellcheck disable=SC1091
  . "$cluster_os_path/etc/profile.d/conda.sh"
  conda "$@"
  return
fi

case "$#:${1-} ${2-}" in
  *:deactivate\ *)
    if [ -n "${LMOD_FAMILY_SOFTWARE_ENVIRONMENT-}" ]; then module unload "$LMOD_FAMILY_SOFTWARE_ENVIRONMENT"; fi
    ;;
  [12]:activate\ *)
    cluster_os_name=${2:-base}
    cluster_os_name=${cluster_os_name#/opt/cluster-os/defaults/}
    if [ -L "/opt/cluster-os/defaults/$cluster_os_name" ] || [ -f "/opt/cluster-os/unavailable/$cluster_os_name" ] ||
      [ -f "/opt/cluster-os/modules/${cluster_os_name%%/*}/${cluster_os_name#*/}.lua" ]; then
      module load "$cluster_os_name"
    elif [ "$cluster_os_name" = base ]; then
      conda deactivate
    else
      printf '%s\n' "conda activate: this cluster has no environment named '$cluster_os_name'." \
        "Write 'module load NAME' with a name from 'module avail', or create one: cluster-os env create NAME -f environment.yml" \
        "For your own conda, first run: source DIRECTORY/etc/profile.d/conda.sh" >&2
      return 1
    fi
    ;;
  *:run\ *)
    shift
    cluster_os_name=${LMOD_FAMILY_SOFTWARE_ENVIRONMENT:+$LMOD_FAMILY_SOFTWARE_ENVIRONMENT/${CONDA_PREFIX##*/}}
    while [ $# -gt 1 ]; do
      case $1 in
        -n | --name) cluster_os_name=$2 && shift ;;
        --name=*) cluster_os_name=${1#*=} ;;
        --no-capture-output | --live-stream | --) ;;
        *) break ;;
      esac
      shift
    done
    /opt/cluster-os/run "$cluster_os_name" "$@"
    ;;
  # Scripts run these, or evaluate their output, to get the function that is already defined.
  *:init\ * | *:shell.*\ hook) ;;
  "2:info --base") echo /usr/lib/cluster-os/shell/conda-base ;;
  "2:env list" | "2:info --envs" | "2:info -e" | "1:info ")
    for cluster_os_path in /opt/cluster-os/defaults/*; do
      if [ -L "$cluster_os_path" ]; then printf '%-24s %s\n' "${cluster_os_path##*/}" "$cluster_os_path"; fi
    done
    ;;
  "1:list ")
    for cluster_os_path in "${CONDA_PREFIX-}"/conda-meta/*.json; do
      cluster_os_name=${cluster_os_path##*/}
      if [ -f "$cluster_os_path" ]; then printf '%s\n' "${cluster_os_name%.json}"; fi
    done
    ;;
  *)
    printf '%s\n' "conda $*: not available, because this cluster has read-only environments instead of a conda installation." \
      "Use one:              module load NAME (or: conda activate NAME)" \
      "Create or change one: cluster-os env create NAME -f environment.yml" \
      "Add pip packages:     module load NAME; pip install PACKAGE" \
      "Use your own conda:   source DIRECTORY/etc/profile.d/conda.sh" >&2
    return 1
    ;;
esac
