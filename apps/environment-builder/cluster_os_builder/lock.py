"""The exact packages of an environment, and the ID that follows from them."""

import hashlib
import json
import re
from collections.abc import Iterable, Sequence
from dataclasses import asdict, dataclass
from urllib.parse import unquote, urlsplit

from .document import Document
from .failure import BuildError
from .target import ENVIRONMENTS, PLATFORM

# Raise this when a change of the builder produces a different image from the same packages.
RECIPE_VERSION = 1
# Only a lock with sources has this version. An older builder then rejects it, and does not leave them out.
VERSION_WITH_SOURCES = 2
SAFE_NAME = re.compile(r"\w[\w.+!=-]*")


@dataclass(frozen=True)
class Package:
    name: str
    version: str
    build: str
    url: str
    sha256: str
    size: int

    def __post_init__(self) -> None:
        _check_names(self.url, self.name, self.version, self.file_name)
        if not re.fullmatch("[0-9a-f]{64}", self.sha256) or self.size <= 0:
            raise BuildError(
                "InvalidRequest",
                f"{self.url} is listed without a SHA-256 checksum or size, so it cannot be verified. "
                "Choose a newer version, or have the channel indexed again.",
            )

    @property
    def file_name(self) -> str:
        return _file_name(self.url)

    @property
    def channel_url(self) -> str:
        return self.url.rsplit("/", 2)[0]


@dataclass(frozen=True)
class Origin:
    """A repository with its commit, or an archive with its checksum."""

    url: str
    commit: str
    sha256: str
    subdirectory: str
    size: int

    def __post_init__(self) -> None:
        if not re.fullmatch("[0-9a-f]{40}|[0-9a-f]{64}", self.pin):
            raise BuildError("InvalidRequest", f"{self.url} has no full commit or checksum. Solve again.")

    @property
    def pin(self) -> str:
        return self.commit or self.sha256

    @property
    def file_name(self) -> str:
        return _file_name(self.url.rstrip("/"))


@dataclass(frozen=True)
class Source:
    """A pip package that has to be built."""

    name: str
    version: str
    origin: Origin
    build_requirements: "tuple[Package | Source, ...]"
    requested: bool = False  # A request can give a URL without the package's name.

    def __post_init__(self) -> None:
        _check_names(self.origin.url, self.name, self.version)

    @property
    def size(self) -> int:
        return self.origin.size


def _file_name(url: str) -> str:
    return unquote(urlsplit(url).path.rpartition("/")[2])


def _check_names(url: str, *names: str) -> None:
    # These come from a server, and become paths and arguments.
    if not all(map(SAFE_NAME.fullmatch, names)):
        raise BuildError("InvalidRequest", f"{url} has an invalid name. Choose another package.")


def with_build_requirements(packages: Iterable[Package | Source]) -> list[Package | Source]:
    found: list[Package | Source] = []
    for package in packages:
        found.append(package)
        if isinstance(package, Source):
            found += with_build_requirements(package.build_requirements)
    return list(dict.fromkeys(found))


def total_size(packages: Iterable[Package | Source]) -> int:
    return sum(package.size for package in packages)


def find(packages: Iterable[Package], name: str) -> Package | None:
    return next((package for package in packages if package.name == name), None)


@dataclass(frozen=True)
class Lock:
    conda: list[Package]  # in dependency order
    pip: list[Package | Source]  # the wheels, then the sources
    variables: dict[str, str]
    assigned_id: str = ""  # gives the images of all architectures the same prefix

    @property
    def sources(self) -> list[Source]:
        return [package for package in self.pip if isinstance(package, Source)]

    @property
    def downloads(self) -> list[Package | Source]:
        return [*self.conda, *with_build_requirements(self.pip)]

    @property
    def id(self) -> str:
        if self.assigned_id:
            return self.assigned_id
        # The image records the URLs of conda packages, but not those of pip packages.
        content = [RECIPE_VERSION, self.explicit(), _pins(self.pip), self.variables]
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
            "version": VERSION_WITH_SOURCES if self.sources else 1,
            "id": self.id,
            "platform": PLATFORM,
            "downloadBytes": total_size(self.downloads),
            "conda": [asdict(package) for package in self.conda],
            **_pip_to_json(self.pip),
        }


def _pins(packages: Iterable[Package | Source]) -> list[object]:
    return [
        package.sha256
        if isinstance(package, Package)
        else [package.origin.pin, package.origin.subdirectory, _pins(package.build_requirements)]
        for package in packages
    ]


def _pip_to_json(packages: Sequence[Package | Source]) -> dict[str, object]:
    sources = [
        {
            "name": source.name,
            "version": source.version,
            **{key: value for key, value in asdict(source.origin).items() if value},
            "requested": source.requested,
            "buildRequirements": _pip_to_json(source.build_requirements),
        }
        for source in packages
        if isinstance(source, Source)
    ]
    wheels = [asdict(wheel) for wheel in packages if isinstance(wheel, Package)]
    return {"pip": wheels, **({"sources": sources} if sources else {})}


def _parse_package(item: Document) -> Package:
    texts = {key: item.get(key, "") for key in ("name", "version", "build", "url", "sha256")}
    return Package(**texts, size=item.get("size", 0))


def _parse_source(item: Document) -> Source:
    texts = {key: item.get(key, "") for key in ("url", "commit", "sha256", "subdirectory")}
    return Source(
        name=item.get("name", ""),
        version=item.get("version", ""),
        origin=Origin(**texts, size=item.get("size", 0)),
        build_requirements=tuple(_parse_pip(item.child("buildRequirements"))),
        requested=item.get("requested", False),
    )


def _parse_pip(document: Document) -> list[Package | Source]:
    return [*map(_parse_package, document.children("pip")), *map(_parse_source, document.children("sources"))]


def parse_lock(document: Document, variables: dict[str, str], assigned_id: str = "") -> Lock:
    conda, pip = [_parse_package(item) for item in document.children("conda")], _parse_pip(document)
    if not conda or document.get("platform", "") != PLATFORM:
        raise document.invalid(f"it lists no packages for {PLATFORM}")
    return Lock(conda, pip, variables, assigned_id)
