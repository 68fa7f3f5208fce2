"""Downloads packages and keeps those whose checksum is right."""

import time
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor, as_completed
from pathlib import Path
from threading import Event

from .events import Events
from .failure import BuildError
from .files import sha256_of
from .limits import format_size
from .lock import Package, total_size
from .network import Network, describe

PARALLEL_DOWNLOADS = 4
RETRY_DELAYS_SECONDS = (0, 1)


class Store:
    def __init__(self, directory: Path, network: Network) -> None:
        self._directory = directory
        self._network = network

    def path(self, package: Package) -> Path:
        return self._directory / package.sha256 / package.file_name

    def has(self, package: Package) -> bool:
        return self.path(package).exists() and sha256_of(self.path(package)) == package.sha256

    def fetch(self, packages: Sequence[Package], events: Events) -> None:
        total = len(packages)
        events.progress(
            "Downloading", f"Downloading {format_size(total_size(packages))}", done=0, total=total
        )
        cancelled = Event()
        with ThreadPoolExecutor(PARALLEL_DOWNLOADS) as pool:
            try:
                downloads = [pool.submit(self._retry, package, cancelled) for package in packages]
                for done, download in enumerate(as_completed(downloads), 1):
                    download.result()
                    events.progress(
                        "Downloading", f"Downloaded {done} of {total} packages", done=done, total=total
                    )
            finally:
                cancelled.set()

    def _retry(self, package: Package, cancelled: Event) -> None:
        for delay in RETRY_DELAYS_SECONDS:
            try:
                return self._download(package, cancelled)
            except BuildError as error:
                if error.reason != "DownloadFailed":
                    raise
                time.sleep(delay)
        self._download(package, cancelled)

    def _download(self, package: Package, cancelled: Event) -> None:
        if cancelled.is_set():
            return
        url = self._network.sources.mirrored(package.url)
        draft = self.path(package).with_suffix(".part")
        draft.parent.mkdir(parents=True, exist_ok=True)
        try:
            with draft.open("wb") as file:
                for chunk in read_chunks(self._network, url):
                    if cancelled.is_set():
                        return
                    file.write(chunk)
                    if file.tell() > package.size:
                        break
            if (found := sha256_of(draft)) != package.sha256:
                raise BuildError(
                    "ChecksumMismatch",
                    f"{url} has the SHA-256 checksum {found} instead of {package.sha256}. "
                    "The file was damaged or replaced. Try again, or use another mirror.",
                )
            draft.replace(self.path(package))
        finally:
            draft.unlink(missing_ok=True)


def read_chunks(network: Network, url: str) -> Iterator[bytes]:
    try:
        yield from network.read(url)
    except OSError as error:
        raise download_failed(url, error) from error


def download_failed(url: str, error: OSError) -> BuildError:
    return BuildError(
        "DownloadFailed",
        f"Cannot download {url}: {describe(error)}. "
        "Check the network, and that the server still has the file.",
    )
