"""half-dead.py KIND SECONDS: makes this node half-dead, until a ping with the text "wake up" arrives or the time is over.

It runs outside the affected cgroups and is locked in memory, because SSH may hang meanwhile.
"""

import contextlib
import ctypes
import os
import socket
import sys
import time
from pathlib import Path

ROOT = Path("/sys/fs/cgroup")
SYSTEM, PODS = ROOT / "system.slice", ROOT / "kubepods.slice"


def changes(kind: str) -> list[tuple[Path, str, str]]:
    """Lists the files to write, each with the fault's value and the normal one."""
    if kind == "frozen":
        # Ceph's daemons keep running, so its leader may have no storage-agent. The other kinds stop them.
        units = [unit for unit in SYSTEM.iterdir() if unit.is_dir()]
        groups = [unit for unit in units if "ceph" not in unit.name and not unit.name.startswith(("ssh", "systemd-"))]
        return [(group / "cgroup.freeze", "1", "0") for group in [*groups, PODS]]
    if kind == "thrashing":
        return [(group / "memory.high", "64M", "max") for group in (SYSTEM, PODS)]
    (ROOT / "cgroup.subtree_control").write_text("+io")
    disks = [(disk / "dev").read_text().strip() for disk in Path("/sys/block").iterdir() if (disk / "device").exists()]
    if not disks:
        sys.exit("found no disk in /sys/block")
    return [
        (group / "io.max", f"{disk} rbps=2 wbps=2", f"{disk} rbps=max wbps=max")
        for group in (SYSTEM, PODS)
        for disk in disks
    ]


fault, deadline = changes(sys.argv[1]), time.monotonic() + float(sys.argv[2])
pings = socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_ICMP)
pings.settimeout(5)
(ROOT / "half-dead").mkdir(exist_ok=True)
(ROOT / "half-dead/cgroup.procs").write_text("0")
if os.fork() != 0:
    sys.exit()
os.setsid()
log = os.open("/run/half-dead.log", os.O_WRONLY | os.O_CREAT | os.O_TRUNC)
for stream in range(3):
    os.dup2(log, stream)
ctypes.CDLL(None).mlockall(3)
# Lets the SSH command return.
time.sleep(3)
try:
    for path, value, _ in fault:
        with contextlib.suppress(FileNotFoundError):
            path.write_text(value)
    while time.monotonic() < deadline:
        with contextlib.suppress(TimeoutError):
            if b"wake up" in pings.recv(2048):
                break
finally:
    for path, _, value in fault:
        with contextlib.suppress(OSError):
            path.write_text(value)
print("awake", flush=True)
