"""Where packages come from: channel URLs, their mirrors and their credentials."""

from base64 import b64encode
from pathlib import Path
from urllib.parse import unquote_to_bytes, urlsplit

from rattler import Channel
from rattler.exceptions import InvalidChannelError

from .failure import BuildError

UPLOADS = "upload:///"


class Sources:
    """Credentials stay in this object. The URLs that it returns have none."""

    def __init__(self, mirrors: dict[str, str], uploads: Path) -> None:
        self._authorizations: dict[str, str] = {}
        self._mirrors = {self.channel_url(name): self.channel_url(url) for name, url in mirrors.items()}
        self._mirrors[UPLOADS] = f"{uploads.as_uri()}/"

    def channel_url(self, channel: str) -> str:
        """The URL of a channel that is given by name or URL, with a final slash."""
        try:
            url = self.take_credentials(Channel(channel).base_url)
        except InvalidChannelError as error:
            # A malformed URL would escape the usual removal of credentials.
            shown = channel.rpartition("@")[2]
            raise BuildError("InvalidRequest", f"{shown!r} is not a channel's name or URL.") from error
        if not url.startswith(("http://", "https://", "file:///")):
            raise BuildError(
                "InvalidRequest", f"The channel {url} must start with https://, http:// or file:///."
            )
        return url

    def take_credentials(self, url: str) -> str:
        parts = urlsplit(url)
        if parts.username is None:
            return url
        bare = parts._replace(netloc=parts.netloc.rpartition("@")[2]).geturl()
        secret = unquote_to_bytes(f"{parts.username}:{parts.password or ''}")
        self._authorizations[bare] = f"Basic {b64encode(secret).decode()}"
        return bare

    def mirrored(self, url: str) -> str:
        channel = max(filter(url.startswith, self._mirrors), key=len, default=None)
        return url if channel is None else self._mirrors[channel] + url.removeprefix(channel)

    def as_upload(self, url: str) -> str:
        """Reverses `mirrored` for a local file, whose path differs in each build."""
        return url.replace(self._mirrors[UPLOADS], UPLOADS)

    def headers(self, url: str) -> dict[str, str]:
        # A pip index keeps its files beside its own path, so credentials apply to the whole server.
        known = [other for other in self._authorizations if urlsplit(other)[:2] == urlsplit(url)[:2]]
        best = max(known, key=lambda other: (url.startswith(other), len(other)), default=None)
        return {} if best is None else {"Authorization": self._authorizations[best]}
