"""The steps of a build that run in the sandbox."""

import json
import shutil
from dataclasses import replace
from pathlib import Path

from .failure import BuildError
from .lock import Lock, Package, Source
from .request import Request
from .sandbox import ACTIVATE, Sandbox

# By conda's convention, a script leaves its words for the user in .messages.txt.
POST_LINK = f"""{ACTIVATE}
/bin/bash "$PREFIX/bin/.$PKG_NAME-post-link.sh" && status=0 || status=$?
if [ -f "$PREFIX/.messages.txt" ]; then cat "$PREFIX/.messages.txt"; rm "$PREFIX/.messages.txt"; fi
exit $status
"""

# File times in the image are zero, so bytecode must not depend on them. Before Python 3.7 it always does.
# Parallel compilation is not reproducible. Status 1 means that some file, often a template, is not Python.
COMPILE = """
set -e
PATH=/usr/bin:/bin python=$PREFIX/bin/python options=(--invalidation-mode unchecked-hash)
find "$PREFIX" -path '*/__pycache__/*.pyc' -delete
old=$("$python" -c 'import sys; print(sys.version_info < (3, 7))')
if [ "$old" = True ]; then
  options=()
  find "$PREFIX" -name '*.py' -type f -exec touch --date @0 {} +
fi
for library in "$PREFIX"/lib/python[0-9]*; do
  [ -L "$library" ] || "$python" -W ignore -m compileall -qq -f "${options[@]}" "$library" || [ $? = 1 ]
done
"""

IMPORT = f"""module=$1
{ACTIVATE}
exec "$PREFIX/bin/python" -c 'import sys; __import__(sys.argv[1])' "$module"
"""


def run_post_link_scripts(sandbox: Sandbox, packages: list[Package]) -> None:
    """rattler can run these scripts too, but ignores their failures."""
    for package in packages:
        if not (sandbox.tree / f"bin/.{package.name}-post-link.sh").exists():
            continue
        record = sandbox.tree / f"conda-meta/{package.name}-{package.version}-{package.build}.json"
        sandbox.run(
            POST_LINK,
            variables={
                "PKG_NAME": package.name,
                "PKG_VERSION": package.version,
                "PKG_BUILDNUM": str(json.loads(record.read_bytes())["build_number"]),
            },
            reason="PostLinkFailed",
            message=f"The post-link script of {package.name} {package.version} failed. "
            "Such scripts run without network access. Choose another version, or remove the package.",
        )


def install_wheels(sandbox: Sandbox, wheels: dict[Package | Source, Path], inputs: Path) -> None:
    inputs.mkdir()
    for wheel in wheels.values():
        shutil.copyfile(wheel, inputs / wheel.name)
    replace(sandbox, inputs=inputs).run(
        '"$PREFIX/bin/python" -m pip install "$@"',
        *("--quiet", "--no-index", "--find-links=/inputs", "--no-deps", "--force-reinstall", "--pre"),
        *("--no-compile", "--no-cache-dir", "--disable-pip-version-check"),
        # Without versions, because some sources put the date of the build into theirs.
        *(package.name for package in wheels),
        reason="InstallFailed",
        message="pip cannot install the wheels. Change the package that it names, or take it from conda.",
    )


def compile_bytecode(sandbox: Sandbox) -> None:
    sandbox.run(
        COMPILE,
        reason="InstallFailed",
        message="The environment's Python cannot compile its modules. Choose another version of Python.",
    )


def normalize_modes(sandbox: Sandbox) -> None:
    sandbox.run(
        '/bin/chmod --recursive u=rwX,go=rX,a-st "$PREFIX"',
        reason="InternalError",
        message="The files cannot be made readable for all users. Try again.",
    )


def verify_imports(sandbox: Sandbox, request: Request, lock: Lock) -> bool:
    """Imports the requested modules, and returns whether the environment works as a notebook kernel."""

    def verify(module: str) -> None:
        sandbox.run(
            IMPORT,
            module,
            variables=request.variables,
            writable=False,
            reason="ImportFailed",
            message=f"`import {module}` fails in the new environment. Add or change its package.",
        )

    for module in request.imports:
        verify(module)
    if not any(package.name == "ipykernel" for package in lock.pip + lock.conda):
        return False
    try:
        verify("ipykernel")
    except BuildError:
        if request.includes("ipykernel"):
            raise
        return False
    return True
