#!/bin/bash
# database-lock.sh DIR: runs the lock functions of slurm-database in DIR, and prints the eviction that each kind of waiter requests.
set -euo pipefail
# shellcheck source=/dev/null
. <(sed -n '/^take_lock()/,/^record_holder()/p' "$(dirname "$0")/../../../infra/systemd/libexec/slurm-database")
cd "$1"
# shellcheck disable=SC2317,SC2329
getfattr() { printf %s "$client"; }
# shellcheck disable=SC2317,SC2329
pgrep() { "$has_controller"; }

# try CLIENT HAS_CONTROLLER
try() (
  client=$1 has_controller=$2
  exec 9>>lock
  ! take_over || echo "took the lock"
  if [ -e lock.evict ]; then cut -d' ' -f1 lock.evict && rm lock.evict; else echo none; fi
)

client=client41
exec 9>>lock
take_over
record_holder
try client7 true
try client7 false
try client41 true
# An earlier release leaves its predecessor's record in place.
flock --unlock 8
try client7 true
