"""The exact packages of an environment, and the ID that follows from them."""

import hashlib
import json
import re
from collections.abc import Iterable
from dataclasses import asdict, dataclass
from urllib.parse import unquote, urlsplit

from .document import Document
from .failure import BuildError
from .target import ENVIRONMENTS, PLATFORM

# Raise this when a change of the builder makes the same packages give another image.
RECIPE_VERSION = 1


@dataclass(frozen=True)
class Package:
    name: str
    version: str
    build: str
    url: str
    sha256: str
    size: int

    def __post_init__(self) -> None:
        # These come from a server, and become paths and arguments.
        if not all(re.fullmatch(r"\w[\w.+!=-]*", text) for text in (self.name, self.version, self.file_name)):
            raise BuildError("InvalidRequest", f"{self.url} has an invalid name. Choose another package.")
        if not re.fullmatch("[0-9a-f]{64}", self.sha256) or self.size <= 0:
            raise BuildError(
                "InvalidRequest",
                f"{self.url} is listed without a SHA-256 checksum or size, so it cannot be verified. "
                "Choose a newer version, or have the channel indexed again.",
            )

    @property
    def file_name(self) -> str:
        return unquote(urlsplit(self.url).path.rpartition("/")[2])

    @property
    def channel_url(self) -> str:
        return self.url.rsplit("/", 2)[0]


def total_size(packages: Iterable[Package]) -> int:
    return sum(package.size for package in packages)


def find(packages: Iterable[Package], name: str) -> Package | None:
    return next((package for package in packages if package.name == name), None)


@dataclass(frozen=True)
class Lock:
    conda: list[Package]  # in dependency order
    pip: list[Package]
    variables: dict[str, str]

    @property
    def packages(self) -> list[Package]:
        return self.conda + self.pip

    @property
    def id(self) -> str:
        # The image records the URLs of conda packages, but not those of wheels.
        content = [RECIPE_VERSION, self.explicit(), [wheel.sha256 for wheel in self.pip], self.variables]
        return hashlib.sha256(json.dumps(content, sort_keys=True).encode()).hexdigest()[:16]

    @property
    def prefix(self) -> str:
        return f"{ENVIRONMENTS}/{self.id}"

    def explicit(self) -> str:
        """The format of `conda create --file`."""
        lines = "".join(f"{package.url}#{package.sha256}\n" for package in self.conda)
        return f"# platform: {PLATFORM}\n@EXPLICIT\n{lines}"

    def to_json(self) -> dict[str, object]:
        return {
            "version": 1,
            "id": self.id,
            "platform": PLATFORM,
            "downloadBytes": total_size(self.packages),
            "conda": [asdict(package) for package in self.conda],
            "pip": [asdict(package) for package in self.pip],
        }


def parse_lock(document: Document, variables: dict[str, str]) -> Lock:
    def package(item: Document) -> Package:
        texts = {key: item.get(key, "") for key in ("name", "version", "build", "url", "sha256")}
        return Package(**texts, size=item.get("size", 0))

    conda, pip = ([package(item) for item in document.children(key)] for key in ("conda", "pip"))
    if not conda or document.get("platform", "") != PLATFORM:
        raise document.invalid(f"it lists no packages for {PLATFORM}")
    return Lock(conda, pip, variables)
