# shellcheck shell=bash
# Defines module, ml and conda, in bash and dash. Every bash script reads this file through BASH_ENV, so the functions load
# their code only when they are called. The redirection keeps these lines out of the trace of `bash -x`.
{
  export BASH_ENV="${BASH_ENV:-/usr/lib/cluster-os/shell/init.sh}"
  case :${MODULEPATH-}: in
    *:/opt/cluster-os/modules:*) ;;
    *) export MODULEPATH="${MODULEPATH:+$MODULEPATH:}/opt/cluster-os/modules" ;;
  esac

  if [ -z "${BASH_VERSION-}" ] || ! declare -F module; then
    module() { . /usr/lib/cluster-os/shell/module.sh; }
    ml() { . /usr/lib/cluster-os/shell/ml.sh; }
  fi

  # The function from `conda init` replaces ours and stays exported, but a child shell does not get the functions that it calls.
  if [ -n "${CONDA_EXE-}" ] && ! command -v __conda_activate; then
    case $(type conda) in *__conda_activate*) unset -f conda ;; esac
  fi
  if ! command -v conda; then
    conda() { . /usr/lib/cluster-os/shell/conda.sh; }
    if [ -n "${BASH_VERSION-}" ]; then export -f conda; fi
  fi
} >/dev/null 2>&1
