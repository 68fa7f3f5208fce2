"""Reads http, https and file URLs."""

import os
import ssl
from collections.abc import Iterator
from pathlib import Path
from urllib.parse import unquote, urlsplit

import requests

from .sources import Sources

CHUNK_BYTES = 2**18


def use_proxy(variables: dict[str, str]) -> None:
    """Replaces the process's proxy, which rattler, pip and requests all take from the environment."""
    if variables:
        for name in [name for name in os.environ if name.lower().endswith("_proxy")]:
            del os.environ[name]
        os.environ.update(variables)


def describe(error: BaseException) -> str:
    """The innermost cause, such as "Connection refused", without the HTTP library's wrappers."""
    where = " (at the proxy)" if isinstance(error, requests.exceptions.ProxyError) else ""
    while cause := error.__cause__ or error.__context__:
        error = cause
    return f"{getattr(error, 'strerror', None) or error}{where}"


class Network:
    """All methods raise OSError."""

    def __init__(self, sources: Sources, timeout_seconds: int) -> None:
        self.sources = sources
        self._timeout = timeout_seconds

    def probe(self, url: str) -> None:
        """Succeeds if the server sends any response."""
        if not url.startswith("file:"):
            self._request("HEAD", url).close()

    def read(self, url: str) -> Iterator[bytes]:
        if url.startswith("file:"):
            with Path(unquote(urlsplit(url).path)).open("rb") as file:
                yield from iter(lambda: file.read(CHUNK_BYTES), b"")
        else:
            with self._request("GET", url) as response:
                response.raise_for_status()
                yield from response.iter_content(CHUNK_BYTES)

    def size(self, url: str, limit: int) -> int:
        """The size that the server states. If it states none, counts the bytes until they pass the limit."""
        if not url.startswith("file:"):
            with self._request("HEAD", url) as response:
                if response.ok and (stated := int(response.headers.get("Content-Length", 0))):
                    return stated
        size = 0
        for chunk in self.read(url):
            size += len(chunk)
            if size > limit:
                break
        return size

    def _request(self, method: str, url: str) -> requests.Response:
        return requests.request(
            method,
            url,
            headers={"Accept-Encoding": "identity", **self.sources.headers(url)},
            stream=True,
            timeout=self._timeout,
            # The system's certificates include those that the site has added.
            verify=ssl.get_default_verify_paths().cafile or True,
        )
