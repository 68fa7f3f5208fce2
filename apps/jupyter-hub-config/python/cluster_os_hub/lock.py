"""Lets only one hub use the database, also while an old one lingers on a node that is cut off or hangs.

The holder records its Ceph client in LOCK.holder. A successor copies that to LOCK.evict while it waits,
and storage-agent then evicts the client. libexec/slurm-database does the same. See docs/adr/0088.
"""

import fcntl
import os
import sys
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

RETRY_SECONDS = 2
CHECK_SECONDS = 10


def hold_lock(path: Path, is_successor: Callable[[], bool], scale: float = 1) -> None:
    """Waits for the lock and holds it until exit. The process exits if it loses the lock."""
    file = _open(path)
    client = _client_of(file)
    record, request = Path(f"{path}.holder"), Path(f"{path}.evict")
    if not _try_lock(file, fcntl.LOCK_EX):
        print(f"Waiting for another hub to release {path}.", file=sys.stderr, flush=True)
        while not _try_lock(file, fcntl.LOCK_EX):
            with suppress(OSError):
                if (holder := _holder_in(record)) not in (b"", client) and is_successor():
                    with open(_open(request), "wb") as output:
                        output.write(b"%s %d\n" % (holder, time.time()))
            time.sleep(RETRY_SECONDS * scale)
    # A full file system must not keep the hub from starting.
    with suppress(OSError):
        request.unlink(missing_ok=True)
        recorded = _open(record)
        os.write(recorded, client + b"\n")
        fcntl.flock(recorded, fcntl.LOCK_EX)
    threading.Thread(target=_exit_when_lost, args=(file, path), daemon=True).start()


def _open(path: Path) -> int:
    return os.open(path, os.O_RDWR | os.O_CREAT, 0o600)


def _try_lock(file: int, kind: int) -> bool:
    try:
        fcntl.flock(file, kind | fcntl.LOCK_NB)
    except BlockingIOError:
        return False
    return True


def _client_of(file: int) -> bytes:
    try:
        return os.getxattr(file, "ceph.client_id").rstrip(b"\0")
    except OSError:
        return b""


def _holder_in(record: Path) -> bytes:
    """A record that is not locked is outdated: an earlier release holds the lock without writing one."""
    with record.open("rb") as file:
        return b"" if _try_lock(file.fileno(), fcntl.LOCK_SH) else file.readline(64).strip()


def _exit_when_lost(file: int, path: Path) -> None:
    """After an eviction, locking fails on this node until the old holder has exited."""
    with suppress(OSError):
        while _try_lock(file, fcntl.LOCK_EX):
            time.sleep(CHECK_SECONDS)
    print(f"Exiting: shared storage evicted this node, so {path} is lost.", file=sys.stderr, flush=True)
    os._exit(1)
