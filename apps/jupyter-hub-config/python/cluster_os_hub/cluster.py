"""What the authenticator, the pages and the spawner share."""

from dataclasses import dataclass
from typing import Self

from .accounts import Accounts
from .config import HubConfig, Runtime


@dataclass(frozen=True)
class Cluster:
    config: HubConfig
    runtime: Runtime
    accounts: Accounts

    def __deepcopy__(self, memo: object) -> Self:
        """traitlets copies configured values, but this one is immutable."""
        return self
