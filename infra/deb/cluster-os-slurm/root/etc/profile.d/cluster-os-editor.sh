# shellcheck shell=sh
# scrontab runs vi unless an editor is set, and the node's image has only nano.
if [ -z "${EDITOR:-}" ] && ! command -v vi >/dev/null && command -v editor >/dev/null; then
  export EDITOR=editor
fi
