"""Fetches and unpacks repositories and source archives. None of their code runs."""

import hashlib
import logging
import os
import shutil
import tempfile
from pathlib import Path
from urllib.parse import parse_qsl, unquote, urlsplit

from .failure import BuildError
from .files import sha256_of
from .git import check_out
from .limits import format_size
from .lock import Origin
from .network import Network
from .settings import Settings
from .store import read_chunks

CHECKSUMS = ("md5", "sha1", "sha224", "sha256", "sha384", "sha512")
# A wheel cannot hold a date before 1980, and reproducible archives often have 1970.
EARLIEST_TIME = 315532800


class SourceStore:
    def __init__(self, directory: Path, settings: Settings, network: Network) -> None:
        self._directory = directory
        self._settings = settings
        self._network = network
        self._paths: dict[str, Path] = {}

    def pin(self, link: str) -> Origin:
        """Fetches what a URL in pip's syntax points to now."""
        url, _, fragment = self._network.sources.take_credentials(link).partition("#")
        options = dict(parse_qsl(fragment))
        subdirectory = options.get("subdirectory", "")
        if url.startswith(("git+http://", "git+https://")):
            self._network.sources.take_credentials(link.removeprefix("git+"))
            url, ref = url.rsplit("@", 1) if "@" in urlsplit(url).path else (url, "HEAD")
            commit = self._clone(url, unquote(ref))
            return Origin(url, commit, "", subdirectory, _size_of_checkout(self._paths[commit]))
        if not url.startswith(("http://", "https://", "file://", "upload://")):
            raise BuildError(
                "Unsolvable",
                f"{url} cannot be fetched. Use a git+https:// URL or the URL of an archive, "
                "or remove the package that depends on it.",
            )
        sha256 = self._download(url, {name: options[name] for name in CHECKSUMS if name in options})
        return Origin(url, "", sha256, subdirectory, self._paths[sha256].stat().st_size)

    def fetch(self, origin: Origin) -> Path:
        """The checkout or the archive."""
        if origin.pin not in self._paths:
            if origin.commit:
                self._clone(origin.url, origin.commit)
            else:
                self._download(origin.url, {"sha256": origin.sha256})
        return self._paths[origin.pin]

    def unpack(self, origin: Origin, target: Path) -> None:
        path = self.fetch(origin)
        if origin.commit:
            shutil.copytree(path, target, symlinks=True)
            return
        # Most builds can do without this slow import.
        from pip._internal.utils.unpacking import unpack_file

        # It warns about every file without a suffix, and then detects the format.
        logging.getLogger(unpack_file.__module__).setLevel(logging.ERROR)

        try:
            unpack_file(str(path), str(target))
        except Exception as error:  # pip, tarfile, zipfile and the decompressors have no common base class
            raise BuildError(
                "Unsolvable",
                f"{origin.url} is not a usable tar or zip archive. "
                f"If it is a repository, write git+ before the URL.\n{error}",
            ) from error
        for file in target.rglob("*"):
            if file.lstat().st_mtime < EARLIEST_TIME:
                os.utime(file, (EARLIEST_TIME, EARLIEST_TIME), follow_symlinks=False)

    def _new_path(self) -> Path:
        return Path(tempfile.mkdtemp(dir=self._directory)) / "source"

    def _clone(self, url: str, ref: str) -> str:
        path = self._new_path()
        commit = check_out(url.removeprefix("git+"), ref, path, self._settings, self._network.sources)
        self._paths[commit] = path
        return commit

    def _download(self, url: str, checksums: dict[str, str]) -> str:
        path, limit = self._new_path(), self._settings.limits.download_bytes
        with path.open("w+b") as file:
            for chunk in read_chunks(self._network, self._network.sources.mirrored(url)):
                file.write(chunk)
                if file.tell() > limit:
                    raise BuildError(
                        "TooLarge", f"{url} is above the download limit of {format_size(limit)}. Remove it."
                    )
            for name, expected in checksums.items():
                file.seek(0)
                if (found := hashlib.file_digest(file, name).hexdigest()) != expected.lower():
                    raise BuildError(
                        "ChecksumMismatch",
                        f"{url} has the {name} checksum {found} instead of {expected}. "
                        "The file was damaged or replaced. Try again, or choose another version.",
                    )
        sha256 = sha256_of(path)
        self._paths[sha256] = path
        return sha256


def _size_of_checkout(root: Path) -> int:
    """Leaves out the history, which grows while the commit stays the same."""
    files = (path for path in root.rglob("*") if ".git" not in path.relative_to(root).parts)
    return sum(path.lstat().st_size for path in files if not path.is_dir())
