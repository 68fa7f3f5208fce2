"""Flushes files, so that they survive a power cut of this node."""

import errno
import os
from pathlib import Path
from typing import Any

from jupyter_server.services.contents import fileio
from jupyter_server.services.contents.fileio import copy2_safe


def _fsync(path: Path) -> None:
    try:
        file = os.open(path, os.O_RDONLY | os.O_NONBLOCK)
    except PermissionError:
        # A user may write to a directory without being allowed to list it.
        if os.access(path, os.W_OK):
            return
        raise
    try:
        os.fsync(file)
    except OSError as error:
        # Devices and some file systems do not support it.
        if error.errno != errno.EINVAL:
            raise
    finally:
        os.close(file)


def flush_entry(path: str) -> None:
    """Flushes the directory that lists `path`."""
    _fsync(Path(path).parent)


def flush_file(path: str) -> None:
    """Flushes a file and its directory entry. Like a save, it follows symbolic links."""
    target = Path(path).resolve()
    _fsync(target)
    _fsync(target.parent)


def flush_tree(path: str) -> None:
    for child in Path(path).rglob("*"):
        if not child.is_symlink():
            _fsync(child)
    flush_file(path)


def flush_backups() -> None:
    """Jupyter copies a file aside and then truncates it. A power cut during a save must not lose both."""

    def copy_and_flush(src: str, dst: str, log: Any = None) -> None:
        copy2_safe(src, dst, log)
        flush_file(dst)

    fileio.copy2_safe = copy_and_flush
