"""Lays out downloaded packages as conda channels and a pip index, for any static web server."""

import asyncio
import shutil
from pathlib import Path
from urllib.parse import quote, urlsplit

from rattler.index import index_fs

from .files import sha256_of, write_text
from .lock import SAFE_NAME, Lock, Package, with_build_requirements
from .source_store import SourceStore
from .store import Store
from .target import SUBDIRS


def write_mirror(locks: list[Lock], store: Store, sources: SourceStore, out: Path) -> None:
    """Adds to what `out` has. A channel's directory is the path of its URL."""

    def copy(package: Package, directory: Path) -> Path:
        directory.mkdir(parents=True, exist_ok=True)
        shutil.copyfile(store.path(package), directory / package.file_name)
        return directory

    conda = {package for lock in locks for package in lock.conda}
    subdirs = {copy(package, (out / urlsplit(package.url).path.lstrip("/")).parent) for package in conda}
    for channel in {subdir.parent for subdir in subdirs}:
        _index_channel(channel)
    for package in with_build_requirements(package for lock in locks for package in lock.pip):
        project = out / "simple" / package.name
        if isinstance(package, Package):
            _index_project(copy(package, project))
        elif package.origin.sha256 and SAFE_NAME.fullmatch(package.origin.file_name):
            project.mkdir(parents=True, exist_ok=True)
            shutil.copyfile(sources.fetch(package.origin), project / package.origin.file_name)
            _index_project(project)


def _index_channel(channel: Path) -> None:
    for subdir in SUBDIRS:
        (channel / subdir).mkdir(exist_ok=True)
    asyncio.run(index_fs(channel, write_shards=False, force=True, max_parallel=2))


def _index_project(project: Path) -> None:
    links = "".join(
        f'<a href="{quote(file.name)}#sha256={sha256_of(file)}">{file.name}</a>\n'
        for file in sorted(project.iterdir())
        if file.name != "index.html"
    )
    write_text(project / "index.html", f"<!DOCTYPE html>\n{links}")
