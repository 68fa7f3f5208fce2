#!/bin/bash
# install-wheels.sh ROOT WHEELS OUT PREFIX PLATFORM: fills the empty directory OUT with a virtual environment of the wheels in
# WHEELS, for the path PREFIX. It runs in the Debian tree ROOT, without a network and without changing it. Needs root.
# PLATFORM, such as linux-aarch64, need not be that of ROOT: no code of the wheels runs, and bytecode is portable.
set -euo pipefail

if [ "${1:-}" != --isolated ]; then
  [ "$(id -u)" = 0 ] || { echo "tools/jupyter/install-wheels.sh: needs root, to run Python in a chroot" >&2 && exit 1; }
  # A killed build leaves neither a mount nor a process behind.
  exec nice unshare --mount --net --pid --fork --kill-child --propagation slave "$0" --isolated "$@"
fi
root=$2 wheels=$3 out=$4 prefix=$5 platform=$6

mount --bind -o ro "$root" "$root"
mount -t tmpfs tmpfs "$root/tmp"
mount --bind "$wheels" "$root/mnt"
mount --bind "$out" "$root$prefix"

exec chroot "$root" env -i PATH=/usr/bin LANG=C.UTF-8 HOME=/tmp _PYTHON_HOST_PLATFORM="$platform" \
  bash -euo pipefail -s "$prefix" <<'END'
prefix=$1
python3.13 -m venv --without-pip --without-scm-ignore-files "$prefix"
pip=(/usr/share/python-wheels/pip-*.whl)
"$prefix/bin/python" "${pip[0]}/pip" install --quiet --no-index --no-deps --no-compile --no-cache-dir --root-user-action=ignore /mnt/*.whl
# jsonschema imports this optional package if it is there, and the import builds parsers for over a second at every start of the hub
# and of a notebook server. It only checks the format "iri", which no schema of Jupyter has.
"$prefix/bin/python" "${pip[0]}/pip" uninstall --quiet --yes --root-user-action=ignore rfc3987-syntax lark
"$prefix/bin/python" "${pip[0]}/pip" check --no-cache-dir

# nbconvert's own PDF exporter needs TeX. Of two entry points with one name, either could win.
sed -i 's/^pdf = .*/pdf = cluster_os_hub.pdf:PDFExporter/' "$prefix"/lib/python3.13/site-packages/nbconvert-*.dist-info/entry_points.txt

# The default kernel's Python. Its bin comes first in PATH, where an activate script would take over `source activate NAME`.
python3.13 -m venv --without-pip --without-scm-ignore-files --system-site-packages "$prefix/kernel"
rm "$prefix"/kernel/bin/[aA]ctivate*

# Source maps and the packages' own tests are large, and nothing loads them.
find "$prefix" -name '*.js.map' -delete
rm -rf "$prefix"/lib/python3.13/site-packages/kubernetes_asyncio/{test,e2e_test,docs}
find "$prefix"/lib/python3.13/site-packages/{matplotlib,mpl_toolkits,numpy,pandas,scipy,sklearn} -name tests -prune -exec rm -r {} +
chmod --recursive u=rwX,go=rX "$prefix"

# Users cannot write bytecode into the tree. The package resets file times, so the bytecode must not depend on them.
# Some packages ship samples that are not valid Python, which compileall reports as a failure.
"$prefix/bin/python" -W ignore -m compileall -qq --invalidation-mode=unchecked-hash -x '/tests?/' "$prefix/lib" || true
compgen -G "$prefix/lib/python3.13/site-packages/jupyterhub/__pycache__/app.*.pyc" >/dev/null
END
