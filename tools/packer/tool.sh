#!/bin/sh
# Called through a link, runs the program with the link's name from the Debian 13 tree $CLUSTER_OS_TOOLS_TREE. The host's
# files keep their paths. The program replaces this process, so that Packer can stop it. Needs root.
# shellcheck disable=SC2016
exec unshare --mount sh -ec '
  mount --bind "$0/etc/ld.so.cache" /etc/ld.so.cache
  mount --bind "$0/usr" /usr
  exec "$@"' "${CLUSTER_OS_TOOLS_TREE:?}" "/usr/bin/${0##*/}" "$@"
