"""The description of a finished image."""

from .lock import Lock, find, total_size
from .request import Request
from .target import PLATFORM


def manifest(request: Request, lock: Lock, sha256: str, size: int, kernel: bool) -> dict[str, object]:
    python = find(lock.conda, "python")
    by_url = {source.name for source in lock.sources if source.requested}
    return {
        "version": 1,
        "id": lock.id,
        "prefix": lock.prefix,
        "platform": PLATFORM,
        "digest": f"sha256:{sha256}",
        "sizeBytes": size,
        "downloadBytes": total_size(lock.downloads),
        **({"python": python.version} if python else {}),
        "kernel": kernel,
        "variables": lock.variables,
        "packages": [
            {
                "name": package.name,
                "version": package.version,
                "source": source,
                "requested": request.includes(package.name) or package.name in by_url,
            }
            for source, packages in (("conda", lock.conda), ("pip", lock.pip))
            for package in sorted(packages, key=lambda package: package.name)
        ],
    }
