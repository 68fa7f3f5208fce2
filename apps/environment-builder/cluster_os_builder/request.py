"""What to build: an environment.yml that libs/environments has normalized."""

import re
from dataclasses import dataclass
from pathlib import PurePosixPath
from urllib.parse import urlsplit

from pip._vendor.packaging.requirements import Requirement
from rattler import MatchSpec
from rattler.exceptions import InvalidMatchSpecError

from .document import Document
from .failure import BuildError


@dataclass(frozen=True)
class PipSection:
    requirements: list[Requirement]
    index_url: str
    extra_index_urls: list[str]
    find_links: list[str]
    pre: bool


@dataclass(frozen=True)
class Request:
    channels: list[str]
    specs: list[MatchSpec]
    pip: PipSection
    variables: dict[str, str]
    cuda: str
    imports: list[str]

    def asks_for(self, package: str) -> bool:
        names = [str(spec.name.normalized) for spec in self.specs]
        names += [requirement.name for requirement in self.pip.requirements]
        return canonical_name(package) in map(canonical_name, names)


def canonical_name(name: str) -> str:
    return re.sub(r"[-_.]+", "-", name).lower()


def parse_request(document: Document) -> Request:
    pip = document.child("pip")
    request = Request(
        channels=document.strings("channels"),
        specs=[_parse_spec(text) for text in document.strings("dependencies")],
        pip=PipSection(
            requirements=[_parse_requirement(text) for text in pip.strings("requirements")],
            index_url=pip.get("indexUrl", ""),
            extra_index_urls=pip.strings("extraIndexUrls"),
            find_links=pip.strings("findLinks"),
            pre=pip.get("pre", False),
        ),
        variables=document.mapping("variables"),
        cuda=document.get("cuda", ""),
        imports=document.strings("imports"),
    )
    if not request.channels or not (request.specs or request.pip.requirements):
        raise document.invalid("it needs at least one channel and one dependency")
    if request.cuda and not re.fullmatch(r"[0-9]{1,4}(\.[0-9]{1,4})*", request.cuda):
        raise document.invalid("cuda must be a version such as 12.9")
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


def _parse_requirement(text: str) -> Requirement:
    try:
        if text.startswith(("http://", "https://", "file://")):
            text = f"{PurePosixPath(urlsplit(text).path).name.split('-')[0]} @ {text}"
        requirement = Requirement(text)
        if requirement.url and not urlsplit(requirement.url).path.endswith(".whl"):
            raise ValueError("only wheels can be installed")
        return requirement
    except ValueError as error:
        raise BuildError(
            "InvalidRequest", f"{text!r} is not a pip requirement such as tqdm>=4: {error}"
        ) from error
