# shellcheck shell=sh
# Explains a "Killed" at the next prompt, if the kernel has counted an OOM kill in this login session.
if [ -n "${BASH_VERSION-}" ] && [ -n "${PS1-}" ] && [ -d /run/cluster-os-sessions ]; then
  cluster_os_oom_file=$(sed -n -e 's|^0::\(/user.slice/.*\)|/sys/fs/cgroup\1/memory.events|p' \
    -e 's|^[0-9]*:memory:\(/user.slice/.*\)|/sys/fs/cgroup/memory\1/memory.oom_control|p' /proc/self/cgroup | head -n 1)
  cluster_os_explain_kill() {
    # Later prompt commands may show the exit status.
    set -- $?
    while read -r cluster_os_key cluster_os_count; do
      [ "$cluster_os_key" = oom_kill ] || continue
      if [ "$cluster_os_count" -gt "${cluster_os_kills-$cluster_os_count}" ]; then
        echo "A program was killed because this login session ran out of memory. Run it as a job: srun --mem=4G --pty PROGRAM" >&2
      fi
      cluster_os_kills=$cluster_os_count
    done <"$cluster_os_oom_file"
    return "$1"
  }
  # A shell that inherits an exported PROMPT_COMMAND has neither the variable nor the function.
  if [ -r "$cluster_os_oom_file" ]; then
    PROMPT_COMMAND="\${cluster_os_oom_file:+cluster_os_explain_kill}${PROMPT_COMMAND:+;$PROMPT_COMMAND}"
  fi
fi
