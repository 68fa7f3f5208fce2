# Functions shared by the scripts in this directory. Source it; it changes to the repository root.
# shellcheck shell=bash
cd "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/../.." || exit

. tools/architecture/lib.sh

logs=${CLUSTER_OS_LOGS:-dist/logs$arch_suffix}

# step NAME TITLE COMMAND...: runs the command with its output in $logs/NAME.log, and prints one line with the title and the
# time it took. A step that succeeds within three seconds prints nothing. A step that fails prints the end of its log.
step() {
  local log="$logs/$1.log" title=$2 started=$SECONDS status=0 announcer
  shift 2
  mkdir -p "$logs"
  # The command runs in the foreground, so that Ctrl-C reaches it. The title appears once it is clear that it takes a while.
  (sleep 3 >/dev/null 2>&1 && printf '%s ... ' "$title") &
  announcer=$!
  "$@" >"$log" 2>&1 </dev/null || status=$?
  # Not SIGTERM: a subshell that gets it before it has reset its traps runs the caller's EXIT trap.
  if ! { kill -KILL "$announcer" || true; wait "$announcer"; } 2>/dev/null; then
    if [ "$status" = 0 ]; then return 0; fi
    printf '%s ... ' "$title"
  fi
  if [ "$status" = 0 ]; then
    echo "$((SECONDS - started)) s"
    return 0
  fi
  echo "failed after $((SECONDS - started)) s"
  show_log "$log"
  return "$status"
}

show_log() {
  tail -n 30 "$1" | sed 's/^/    /'
  echo "The full output is in $1."
} >&2

# install_packages NAME TITLE PACKAGE...: installs those of the Debian packages that are missing, as a step.
install_packages() {
  local name=$1 title=$2 package state missing=()
  shift 2
  for package in "$@"; do
    state=$(dpkg-query --show --showformat='${db:Status-Status}' "$package" 2>/dev/null || true)
    [ "$state" = installed ] || missing+=("$package")
  done
  if [ ${#missing[@]} = 0 ]; then return; fi
  if [ "$(id -u)" != 0 ]; then
    echo "These Debian packages are missing: ${missing[*]}. Run this as root: make deps" >&2
    return 1
  fi
  step "$name" "$title" apt_install "${missing[@]}"
}

# Without --no-remove, apt would resolve a conflict by uninstalling the host's own software.
apt_install() {
  export DEBIAN_FRONTEND=noninteractive
  apt-get update && apt-get install --yes --no-remove --no-install-recommends -o DPkg::Lock::Timeout=300 "$@" && return
  echo "No package was removed. Fix what apt reports above, or install these yourself: apt-get install $*"
  return 1
}
