# shellcheck shell=sh
# find-conda.sh [NAME]: prints the directory of the user's own conda, preferably one that has the environment NAME.
# Prints nothing if there is none, or if only the cluster has that environment.
name=${1:-base}
name=${name#/opt/cluster-os/defaults/}
{
  printf '%s\n' "$HOME"/*conda* "$HOME"/miniforge* "$HOME"/mambaforge*
  cat "$HOME/.conda/environments.txt" 2>/dev/null
} | {
  first=
  while IFS= read -r directory; do
    directory=${directory%/envs/*}
    [ -f "$directory/etc/profile.d/conda.sh" ] || continue
    if [ -d "$directory/envs/$name" ] || [ -d "$HOME/.conda/envs/$name" ]; then
      printf '%s\n' "$directory"
      exit
    fi
    first=${first:-$directory}
  done
  [ -L "/opt/cluster-os/defaults/${name%%/*}" ] || printf '%s\n' "$first"
}
