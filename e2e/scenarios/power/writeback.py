"""writeback.py FILE: copies standard input to FILE, and prints the seconds until Linux has written it."""

import ctypes
import os
import sys
import time
from pathlib import Path

SYS_CACHESTAT = 451
LIBC = ctypes.CDLL(None, use_errno=True)


def unwritten_pages(file: int) -> int:
    whole_file, counts = (ctypes.c_uint64 * 2)(), (ctypes.c_uint64 * 5)()
    if LIBC.syscall(SYS_CACHESTAT, file, whole_file, counts, 0) != 0:
        raise OSError(ctypes.get_errno(), "cachestat failed")
    _, dirty, in_writeback, *_ = counts
    return dirty + in_writeback


def main() -> None:
    Path(sys.argv[1]).write_bytes(sys.stdin.buffer.read())
    closed_at = time.monotonic()
    file = os.open(sys.argv[1], os.O_RDONLY)
    while unwritten_pages(file) > 0:
        time.sleep(0.1)
    print(f"{time.monotonic() - closed_at:.1f}")


if __name__ == "__main__":
    main()
