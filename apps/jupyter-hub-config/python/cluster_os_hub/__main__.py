"""Runs the hub: python -m cluster_os_hub."""

import os

from .app import run
from .config import Runtime

run(Runtime.in_pod(os.environ))
