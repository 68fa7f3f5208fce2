# How the scripts in this directory report a prerequisite. Source it; it changes to the repository root.
# shellcheck shell=bash
. "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/../deps/lib.sh"

problems=0 optional=false quiet=false

present() { $quiet || printf '  ok        %s\n' "$1"; }
note() { printf '  note      %s\n' "$1"; }

# absent WHAT REMEDY
absent() {
  if $optional; then printf '  optional  %s: %s\n' "$1" "$2" && return; fi
  printf '  MISSING   %s: %s\n' "$1" "$2"
  problems=$((problems + 1))
}

# check WHAT REMEDY COMMAND...
check() { if "${@:3}" >/dev/null 2>&1; then present "$1"; else absent "$1" "$2"; fi; }
