# shellcheck shell=bash
# Replaces the functions module and ml with Lmod's own.
cluster_os_start_lmod() {
  # Lmod's profile needs the shell's default options and separators.
  local - IFS
  set +eux
  unset IFS
  . /usr/lib/cluster-os/shell/init.sh
  unset -f module ml
  . /etc/profile.d/lmod.sh
}
cluster_os_start_lmod
unset -f cluster_os_start_lmod
