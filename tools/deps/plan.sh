# Runs the steps of a build side by side, each as soon as those that it needs have finished. Source it after lib.sh.
# shellcheck shell=bash disable=SC2154

# A compiler fills every core. The other steps mostly wait for downloads, or use one core.
MAX_RUNNING=3
# In seconds. A step that finds its result in the cache prints nothing.
ANNOUNCE_AFTER=3
MAX_SILENCE=60

waiting=() running=()
declare -A needs=() subjects=() commands=() pids=() starts=() announced=()

# plan NAME NEEDS SUBJECT COMMAND...: adds a step. NEEDS has the names of earlier steps, and may name some that were left out.
# Among the steps that can start, the earliest does.
plan() {
  waiting+=("$1")
  needs[$1]=$2 subjects[$1]=$3 commands[$1]=$(printf '%q ' "${@:4}")
}

# report TEXT: the number counts the steps that have finished, and the current one.
report() {
  local total=${#commands[@]}
  printf '[%d/%d] %d:%02d %s\n' $((total - ${#waiting[@]} - ${#running[@]} + 1)) "$total" $((SECONDS / 60)) $((SECONDS % 60)) "$1" >&2
  reported_at=$SECONDS
}

can_start() {
  local need
  ((${#running[@]} < MAX_RUNNING)) || return
  for need in ${needs[$1]}; do [[ " ${waiting[*]} ${running[*]} " != *" $need "* ]] || return; done
}

start_steps() {
  local index name
  for index in "${!waiting[@]}"; do
    name=${waiting[index]}
    can_start "$name" || continue
    unset 'waiting[index]'
    starts[$name]=$SECONDS
    # Each step has its own process group, so that all of it can be stopped.
    set -m
    eval "${commands[$name]} &" >"$logs/$name.log" 2>&1 </dev/null
    pids[$name]=$! running+=("$name")
    set +m
  done
}

# Reports on the running steps, and exits if one has failed. It polls, because "wait -n" can miss a job that has already exited.
check_steps() {
  local index name seconds status
  for index in "${!running[@]}"; do
    name=${running[index]} status=0
    seconds=$((SECONDS - ${starts[$name]}))
    if kill -0 "${pids[$name]}" 2>/dev/null; then
      if [ -z "${announced[$name]:-}" ] && ((seconds > ANNOUNCE_AFTER)); then
        announced[$name]=yes
        report "Building ${subjects[$name]}"
      elif [ -n "${announced[$name]:-}" ] && ((SECONDS - reported_at >= MAX_SILENCE)); then
        report "Still building ${subjects[$name]}"
      fi
      continue
    fi
    wait "${pids[$name]}" || status=$?
    if [ "$status" != 0 ]; then
      report "Could not build ${subjects[$name]}"
      show_log "$logs/$name.log"
      exit "$status"
    fi
    if [ -n "${announced[$name]:-}" ]; then report "Built ${subjects[$name]} in $seconds s"; fi
    unset 'running[index]'
  done
}

# Gives the running steps ten seconds to clean up.
stop_steps() {
  local name groups=()
  for name in "${running[@]}"; do groups+=("-${pids[$name]}"); done
  kill -- "${groups[@]}" || true
  for _ in {1..100}; do
    kill -0 -- "${groups[@]}" || return 0
    sleep 0.1
  done
  kill -KILL -- "${groups[@]}" || true
} 2>/dev/null

end_plan() {
  # A step that is stopped before it has reset its traps runs this one too.
  [ "$BASHPID" = $$ ] || return 0
  trap '' INT TERM HUP
  stop_steps
  rm -rf --one-file-system "$temporary"
}

# Runs the steps with their output in $logs/NAME.log. The first failure stops the others, and exits with its status.
run_plan() {
  mkdir -p "$logs"
  # A step that is stopped leaves its temporary files, which can take gigabytes.
  temporary=$(mktemp -d)
  local -x TMPDIR=$temporary
  trap end_plan EXIT
  trap 'trap "" INT TERM HUP; exit 130' INT TERM HUP
  while ((${#waiting[@]} + ${#running[@]} > 0)); do
    start_steps
    sleep 0.1
    check_steps
  done
}
