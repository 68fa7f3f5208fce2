"""Chooses the packages of a pip section, and finds out for pip what each source package needs."""

from collections.abc import Callable, Sequence
from email import message_from_string

from pip._vendor.packaging.requirements import Requirement

from .events import Events
from .failure import BuildError
from .lock import Origin, Package, Source, with_build_requirements
from .pip_resolver import python_markers
from .request import UNNAMED, canonical_name, parse_requirement
from .solve_pip import Pip
from .source_build import Project, SourceBuilder


class SourceSolver:
    def __init__(
        self,
        pip: Pip,
        builder: SourceBuilder,
        download: Callable[[list[Package | Source]], None],
        events: Events,
    ) -> None:
        self._pip = pip
        self._builder = builder
        self._download = download
        self._events = events
        self._described: dict[str, tuple[Source, str]] = {}
        self._started: set[str] = set()
        self._solutions: dict[frozenset[str], list[Package | Source]] = {frozenset(): []}

    def solve(
        self, requirements: Sequence[Requirement], constraints: Sequence[Requirement] = ()
    ) -> list[Package | Source]:
        markers = python_markers(self._pip.python.version)
        needed = [self._named(one) for one in requirements if not one.marker or one.marker.evaluate(markers)]
        return self._pip.solve(needed, constraints, self._describe) if needed else []

    def _named(self, requirement: Requirement) -> Requirement:
        if requirement.name != UNNAMED or not requirement.url:
            return requirement
        source, _ = self._describe(requirement.url)
        return Requirement(source.name + str(requirement).removeprefix(UNNAMED))

    def _describe(self, link: str) -> tuple[Source, str]:
        if link not in self._described:
            if link in self._started:
                raise BuildError("Unsolvable", f"{link} is needed to build itself. Take it from conda.")
            self._started.add(link)
            self._described[link] = self._inspect(self._builder.sources.pin(link))
        return self._described[link]

    def _inspect(self, origin: Origin) -> tuple[Source, str]:
        with self._builder.open(origin) as project:
            declared = project.declared_requirements()
            packages = self._provide(project, origin, declared)
            if more := project.computed_requirements():
                packages = self._provide(project, origin, declared + more)
            metadata = project.metadata()
        fields = message_from_string(metadata)
        name, version = canonical_name(fields.get("Name", "")), fields.get("Version", "")
        return Source(name, version, origin, tuple(packages)), metadata

    def _provide(self, project: Project, origin: Origin, lines: list[str]) -> list[Package | Source]:
        key = frozenset(lines)
        if key not in self._solutions:
            try:
                self._solutions[key] = self.solve([parse_requirement(line) for line in lines])
            except BuildError as error:
                raise BuildError(
                    error.reason,
                    f"Building {origin.url} needs {', '.join(lines)}, "
                    f"from the conda dependencies or the pip index.\n{error}",
                ) from error
        packages = self._solutions[key]
        self._download(with_build_requirements(packages))
        self._events.progress("Solving", f"Reading the requirements of {origin.file_name}")
        project.install([self._builder.wheel(package) for package in packages])
        return packages
