"""Starts the default kernel.

With `python -m`, a types.py beside the notebook would stop the kernel. With `python -P`, cells could not
import the modules there.
"""

import runpy
import sys

if not sys.flags.safe_path:
    del sys.path[0]
runpy.run_module("ipykernel_launcher", run_name="__main__", alter_sys=True)
