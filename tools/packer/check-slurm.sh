#!/bin/bash
# check-slurm.sh: runs infra/image/ensure-slurm.sh in a new Debian 12 chroot, whose SLURM is too old, as Ubuntu 24.04's is.
# It passes if SLURM 24.11 or later is built and installed with the plugins that a node uses. It needs root, and compiles
# SLURM twice, as Debian's package does.
set -euo pipefail
. "$(dirname "$(readlink -f "$0")")/lib.sh"
require_root "to create a chroot"

create_work_directory /var/tmp
cp -r infra/image "$work/"
# shellcheck disable=SC2016
in_new_chroot bookworm ca-certificates,systemd '
  apt-get update
  /build/image/ensure-slurm.sh
  slurmd -V
  dpkg --compare-versions "$(slurmd -V | cut -d " " -f 2)" ge 24.11
  id slurm
  ls /usr/lib/x86_64-linux-gnu/slurm-wlm/{auth_jwt,data_parser_v0_0_42,mpi_pmix}.so /usr/sbin/{sackd,slurmdbd,slurmrestd}
  if command -v gcc; then echo "the build tools are still installed" >&2; exit 1; fi
  if /build/image/ensure-slurm.sh | grep .; then echo "a second run built SLURM again" >&2; exit 1; fi'
echo "Debian 13's SLURM builds and installs on Debian 12."
