"""Lets only one hub use the database, also while an old one lingers on a node that is cut off."""

import fcntl
import os
import sys
from pathlib import Path


def hold_lock(path: Path) -> None:
    """Waits for the lock and holds it until exit. CephFS frees a dead node's locks after a minute."""
    file = os.open(path, os.O_RDWR | os.O_CREAT, 0o600)
    try:
        fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        print(f"Waiting for another hub to release {path}.", file=sys.stderr, flush=True)
        fcntl.flock(file, fcntl.LOCK_EX)
