"""The interface between ClusterSpawner and the spawners for pods and jobs."""

from dataclasses import dataclass, field
from typing import Any, Protocol

from jupyterhub.spawner import SpawnException

from .config import Profile


class SpawnFailure(SpawnException):
    """A server cannot start. The user sees the message as plain text."""

    def __init__(self, message: str) -> None:
        super().__init__(message, reason="cannot_start")
        self.jupyterhub_message = message


@dataclass(frozen=True)
class Launch:
    profile: Profile
    uid: int
    home: str
    #: Holds the server's API token.
    environment: dict[str, str]
    #: GIDs by group name. A job gets its groups from SLURM instead.
    groups: dict[str, int] = field(default_factory=dict)


@dataclass(frozen=True)
class Progress:
    message: str
    #: Where the server will listen, once that is known.
    url: str | None = None


class Backend(Protocol):
    """One pod or job. Every coroutine raises Unavailable while Kubernetes or SLURM is unreachable."""

    def saved(self) -> dict[str, Any]:
        """Enough to find the pod or job again after a restart of the hub, even before it exists."""

    async def advance(self, launch: Launch) -> Progress:
        """Creates the pod or job unless it exists. Called until the server responds, or SpawnFailure."""

    async def is_alive(self) -> bool: ...

    async def remove(self) -> None:
        """Stops the pod or job, if there is one."""
