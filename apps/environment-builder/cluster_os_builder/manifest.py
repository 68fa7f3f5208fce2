"""The description of a finished image."""

from .lock import Lock, find, total_size
from .request import Request
from .target import PLATFORM


def manifest(request: Request, lock: Lock, sha256: str, size: int, kernel: bool) -> dict[str, object]:
    python = find(lock.conda, "python")
    return {
        "version": 1,
        "id": lock.id,
        "prefix": lock.prefix,
        "platform": PLATFORM,
        "digest": f"sha256:{sha256}",
        "sizeBytes": size,
        "downloadBytes": total_size(lock.packages),
        **({"python": python.version} if python else {}),
        "kernel": kernel,
        "variables": lock.variables,
        "packages": [
            {
                "name": package.name,
                "version": package.version,
                "source": source,
                "requested": request.asks_for(package.name),
            }
            for source, packages in (("conda", lock.conda), ("pip", lock.pip))
            for package in sorted(packages, key=lambda package: package.name)
        ],
    }
