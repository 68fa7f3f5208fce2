"""The oldest system that nodes run. It is never detected, so a lock does not depend on the solving host."""

from typing import Final

PLATFORM: Final = "linux-64"
SUBDIRS: Final = (PLATFORM, "noarch")
GLIBC_MINOR = 39
LINUX = "6.8"
MICROARCHITECTURE = "x86_64_v2"
ENVIRONMENTS = "/opt/cluster-os/envs"
