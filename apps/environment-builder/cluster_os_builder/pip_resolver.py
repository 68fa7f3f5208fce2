"""Runs the builder's pip as if it were an environment's: LIBRARIES INSTALLED PYTHON_VERSION MAX_BYTES ARG...

Resolving needs the network, so the environment's own Python must not run. This script replaces some
internals of the pinned pip, which tests/test_pip.py covers.
"""

import importlib
import resource
import sys
from typing import NoReturn


def main(libraries: str, installed: str, version: str, max_bytes: str, *arguments: str) -> int:
    # pip downloads whole wheels from an index that does not serve their metadata.
    resource.setrlimit(resource.RLIMIT_FSIZE, (int(max_bytes), int(max_bytes)))
    # pip takes everything on sys.path as installed, which must not include the builder's libraries.
    sys.path.append(libraries)
    importlib.import_module("pip")
    sys.path[-1] = installed

    from pip._internal.cli.main import main as pip
    from pip._internal.operations import prepare
    from pip._vendor.packaging import markers

    # --python-version selects wheels, but does not apply to environment markers.
    environment = markers.default_environment()
    environment["python_version"] = ".".join(version.split(".")[:2])
    environment["python_full_version"] = environment["implementation_version"] = version
    markers.default_environment = environment.copy

    # --only-binary does not apply to a dependency that is given as a URL.
    unpack = prepare.unpack_url
    prepare.unpack_url = lambda link, *args, **options: (
        unpack(link, *args, **options) if link.is_wheel and not link.is_vcs else refuse(link)
    )
    importlib.import_module("pip._internal.distributions").__dict__["SourceDistribution"] = refuse
    return int(pip(list(arguments)))


def refuse(source: object) -> NoReturn:
    sys.exit(f"ERROR: {source} is not a wheel")


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
