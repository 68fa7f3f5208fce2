#!/bin/bash
# jobs.sh DIRECTORY COUNT SCRIPT on|off idle|writer: runs COUNT batch jobs on this node, with their logs in DIRECTORY, and prints the
# milliseconds that they took. "off" hides the plugin that flushes, and "writer" writes to DIRECTORY meanwhile at full speed.
set -euo pipefail
count=$2 script=$3 flush=$4 load=$5
conf=/usr/lib/cluster-os/plugstack-flush.conf
cd "$1"
running=$(mktemp)

clean_up() {
  rm "$running"
  if mountpoint --quiet "$conf"; then umount "$conf"; fi
  scancel --name=bench-flush
  wait
  sync --file-system .
}
trap clean_up EXIT

if [[ $flush == off ]]; then mount --bind /dev/null "$conf"; fi
if [[ $load == writer ]]; then
  # Larger than the mount's limit of unwritten data.
  while [[ -e $running ]]; do dd if=/dev/zero of=load bs=1M count=192 conv=notrunc status=none; done &
  sleep 5
fi

job=$(sbatch --parsable --hold --job-name=bench-flush --nodelist="$HOSTNAME" --mem=64 --array="1-$count" --wrap="$script")
started=$(date +%s%3N)
scontrol release "$job"
while states=$(squeue --noheader --states=all --jobs="$job" --format=%T) && [[ $states == *ING* ]]; do sleep 1; done
if [[ $(sort --unique <<<"$states") != COMPLETED ]]; then
  echo "not all tasks of job $job completed; see: scontrol show job $job" >&2
  exit 1
fi
echo $(($(date +%s%3N) - started))
