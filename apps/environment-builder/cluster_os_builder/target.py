"""The oldest system that nodes run. Only the architecture is detected, so a lock suits all its nodes."""

import platform
from typing import Final, Literal

from .failure import BuildError

MACHINE: Final = platform.machine()
PLATFORM: Final[Literal["linux-64", "linux-aarch64"]] = (
    "linux-aarch64" if MACHINE == "aarch64" else "linux-64"
)
SUBDIRS: Final = (PLATFORM, "noarch")
GLIBC_MINOR = 39
LINUX = "6.8"
MICROARCHITECTURE = "aarch64" if MACHINE == "aarch64" else "x86_64_v2"
ENVIRONMENTS = "/opt/cluster-os/envs"


def require_supported_host() -> None:
    if platform.system() != "Linux" or MACHINE not in ("x86_64", "aarch64"):
        raise BuildError("SandboxUnavailable", "Environments can be built only on Linux for x86-64 or ARM64.")
