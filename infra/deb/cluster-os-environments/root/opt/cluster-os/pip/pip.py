"""Stands in for pip while a software environment is loaded, and hands over to the real one.

An environment can have any version of Python, so this file uses no recent syntax.
"""

import glob
import importlib
import os
import runpy
import site
import sys


def expose_real_pip():
    """Without an installed pip, the wheel that Python bundles for new virtual environments is used."""
    here = os.path.dirname(os.path.abspath(__file__))
    sys.path[:] = [path for path in sys.path if os.path.abspath(path) != here]
    if not any(os.path.isfile(os.path.join(path, "pip", "__main__.py")) for path in sys.path):
        sys.path.extend(glob.glob(os.path.join(os.path.dirname(os.__file__), "ensurepip/_bundled/pip-*.whl")))


def unpin_commands():
    """pip writes this version's path into the user's commands, and an update of the environment removes that path."""
    pinned = ("#!%s\n" % sys.executable).encode()
    unpinned = ("#!/usr/bin/env python%d.%d\n" % sys.version_info[:2]).encode()
    for path in glob.glob(os.path.join(site.getuserbase(), "bin", "*")):
        if not os.path.isfile(path) or not os.access(path, os.R_OK | os.W_OK):
            continue
        with open(path, "rb") as command:
            if command.read(len(pinned)) != pinned:
                continue
            code = command.read()
        with open(path, "r+b") as command:
            command.write(unpinned + code)
            command.truncate()


expose_real_pip()
if __name__ == "__main__":
    try:
        runpy.run_module("pip", run_name="__main__", alter_sys=True)
    finally:
        if sys.executable.startswith("/opt/cluster-os/envs/"):
            unpin_commands()
else:
    del sys.modules["pip"]
    importlib.import_module("pip")
