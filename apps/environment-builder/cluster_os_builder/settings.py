"""The cluster's settings. Their URLs can contain credentials."""

from dataclasses import dataclass

from .document import Document
from .limits import Limits


@dataclass(frozen=True)
class Settings:
    mirrors: dict[str, str]
    pip_index_url: str
    proxy_variables: dict[str, str]
    timeout_seconds: int
    limits: Limits


def parse_settings(document: Document) -> Settings:
    proxy, limits = document.child("proxy"), document.child("limits")
    variables = {
        "http_proxy": proxy.get("http", ""),
        "https_proxy": proxy.get("https", ""),
        "no_proxy": ",".join(proxy.strings("noProxy")),
    }
    return Settings(
        mirrors=document.mapping("mirrors"),
        pip_index_url=document.get("pipIndexUrl", ""),
        proxy_variables={name: value for name, value in variables.items() if value},
        timeout_seconds=document.get("timeoutSeconds", 30),
        limits=Limits(
            download_bytes=limits.get("downloadBytes", 10 * 2**30),
            image_bytes=limits.get("imageBytes", 20 * 2**30),
            reserve_bytes=limits.get("reserveBytes", 512 * 2**20),
        ),
    )
