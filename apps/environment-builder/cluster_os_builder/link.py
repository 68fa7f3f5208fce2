"""Unpacks conda packages into a tree. None of their code runs."""

import asyncio
import json
from pathlib import Path

from rattler import RepoDataRecord, install

from .failure import BuildError
from .files import write_text
from .lock import Package
from .store import Store


def link(packages: list[Package], store: Store, tree: Path, prefix: str, cache: Path) -> None:
    """The files in `tree` work once it is mounted at `prefix`."""

    async def unpack() -> None:
        records = [await RepoDataRecord.from_package_archive(store.path(package)) for package in packages]
        await install(
            records,
            tree,
            cache_dir=cache,
            alternative_target_prefix=prefix,
            execute_link_scripts=False,
            show_progress=False,
        )

    try:
        asyncio.run(unpack())
    except Exception as error:  # rattler's errors have no common base class
        raise BuildError(
            "InstallFailed", f"A package cannot be unpacked. Choose another version of it.\n{error}"
        ) from error
    _remove_build_paths(tree / "conda-meta", {package.file_name: package for package in packages})


def _remove_build_paths(directory: Path, packages: dict[str, Package]) -> None:
    for path in list(directory.glob("*.json")):
        record = json.loads(path.read_bytes())
        for key in ("link", "extracted_package_dir", "package_tarball_full_path"):
            record.pop(key, None)
        package = packages[record["fn"]]
        record.update(url=package.url, channel=package.channel_url)
        write_text(path, json.dumps(record, sort_keys=True, indent=1))
    write_text(directory / "history", "")
