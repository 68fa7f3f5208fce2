"""What to build: an environment.yml that libs/environments has normalized."""

import re
from dataclasses import dataclass
from pathlib import Path, PurePosixPath
from urllib.parse import unquote, urlsplit

from pip._vendor.packaging.requirements import Requirement
from rattler import MatchSpec
from rattler.exceptions import InvalidMatchSpecError

from .document import Document
from .failure import BuildError
from .lock import SAFE_NAME
from .sources import UPLOADS

# The name of a requirement that is only a URL, until its metadata is known.
UNNAMED = "unnamed-source-package"


@dataclass(frozen=True)
class PipSection:
    requirements: list[Requirement]
    constraints: list[Requirement]
    index_url: str
    extra_index_urls: list[str]
    find_links: list[str]
    pre: bool


@dataclass(frozen=True)
class Request:
    channels: list[str]
    added_channels: list[str]
    replacement_channel: str
    specs: list[MatchSpec]
    pip: PipSection
    uploads: dict[str, Path]  # by SHA256/FILE
    variables: dict[str, str]
    cuda: str
    imports: list[str]
    id: str  # if empty, the ID is the hash of the lock

    def includes(self, package: str) -> bool:
        names = [str(spec.name.normalized) for spec in self.specs]
        names += [requirement.name for requirement in self.pip.requirements]
        return canonical_name(package) in map(canonical_name, names)


def canonical_name(name: str) -> str:
    return re.sub(r"[-_.]+", "-", name).lower()


def read_request(path: Path) -> Request:
    document = Document.read(path)
    pip = document.child("pip")
    request = Request(
        channels=document.strings("channels"),
        added_channels=document.strings("addedChannels"),
        replacement_channel=document.get("replacementChannel", ""),
        specs=[_parse_spec(text) for text in document.strings("dependencies")],
        pip=PipSection(
            requirements=[parse_requirement(text) for text in pip.strings("requirements")],
            constraints=[parse_requirement(text) for text in pip.strings("constraints")],
            index_url=pip.get("indexUrl", ""),
            extra_index_urls=pip.strings("extraIndexUrls"),
            find_links=pip.strings("findLinks"),
            pre=pip.get("pre", False),
        ),
        uploads=dict(_parse_upload(item, path.parent) for item in document.children("uploads")),
        variables=document.mapping("variables"),
        cuda=document.get("cuda", ""),
        imports=document.strings("imports"),
        id=document.get("id", ""),
    )
    if not request.channels or not (request.specs or request.pip.requirements):
        raise document.invalid("it needs at least one channel and one dependency")
    if request.cuda and not re.fullmatch(r"[0-9]{1,4}(\.[0-9]{1,4})*", request.cuda):
        raise document.invalid("cuda must be a version such as 12.9")
    if request.id and not re.fullmatch("[0-9a-f]{16}", request.id):
        raise document.invalid("id must have 16 hexadecimal digits")
    for name, value in request.variables.items():
        if not re.fullmatch(r"[A-Za-z_][A-Za-z0-9_]*", name) or "\0" in value:
            raise document.invalid(f"the variable {name!r} has an invalid name or contains a NUL character")
    for module in request.imports:
        if not all(part.isidentifier() for part in module.split(".")):
            raise document.invalid(f"{module!r} in imports is not the name of a Python module")
    return request


def _parse_spec(text: str) -> MatchSpec:
    # rattler would download such a file while it solves, without regard to mirrors and limits.
    if re.search(r"\.(conda|tar\.bz2)(#.*)?$", text):
        raise BuildError(
            "InvalidRequest", f"{text!r} is a file. List its channel, and write NAME=VERSION=BUILD."
        )
    try:
        return MatchSpec(text)
    except InvalidMatchSpecError as error:
        raise BuildError(
            "InvalidRequest", f"{text!r} is not a conda package specification such as numpy>=2: {error}"
        ) from error


def _parse_upload(item: Document, directory: Path) -> tuple[str, Path]:
    sha256, name = item.get("sha256", ""), item.get("fileName", "")
    if not SAFE_NAME.fullmatch(sha256) or not SAFE_NAME.fullmatch(name):
        raise item.invalid("an upload has an invalid checksum or file name")
    return f"{sha256}/{name}", directory / "uploads" / sha256


def parse_requirement(text: str) -> Requirement:
    try:
        requirement = Requirement(f"{UNNAMED} @ {text}" if re.match(r"[a-z+]+://", text) else text)
        if requirement.url:
            _interpret_url(requirement, requirement.url)
        return Requirement(str(requirement))
    except ValueError as error:
        raise BuildError(
            "InvalidRequest", f"{text!r} is not a pip requirement such as tqdm>=4: {error}"
        ) from error


def _interpret_url(requirement: Requirement, link: str) -> None:
    url, _, fragment = link.partition("#")
    path = PurePosixPath(urlsplit(url).path)
    if requirement.name == UNNAMED and path.suffix == ".whl":
        requirement.name = path.name.split("-")[0]
    options = [f"sha256={path.parent.name}"] if url.startswith(UPLOADS) else []
    for option in filter(None, fragment.split("&")):
        if option.startswith("extras="):
            requirement.extras |= set(unquote(option.removeprefix("extras=")).split(","))
        else:
            options.append(option)
    requirement.url = f"{url}#{'&'.join(options)}" if options else url
