# Sourced after sandbox.sh: users and commands for the tests of the queue.
unset TMPDIR
inside groupadd --force cluster-os-users
add_user() { inside useradd --create-home --groups cluster-os-users "$1"; }
add_user ada
add_user grace

as() { inside setpriv --reuid="$1" --regid="$1" --clear-groups "${@:2}"; }
slowly() { for _ in 1 2 3 4 5; do (eventually "$@") 2>/dev/null && return; done; eventually "$@"; }
take() { cp "$dir/$1/"* "$root/etc/slurm/"; }
reload() { take "$1" && inside scontrol reconfigure && slowly responds; }
# submit USER NAME OPTIONS...
submit() { as "$1" sbatch --parsable --job-name="$2" --mem=10M --chdir=/tmp --output=/dev/null --wrap="exec sleep 900" "${@:3}"; }
# queue FORMAT OPTIONS...
queue() { inside squeue --noheader --format="$1" "${@:2}"; }
# shows NAME STATE_OR_REASON
shows() { queue "%T %r" --name="$1" | grep -w "$2"; }
is_empty() { [ -z "$(queue %i "$@")" ]; }
cancel_all() { inside scancel --partition=all && slowly is_empty --partition=all; }
