"""Decides whether a build fits the size limits and the disk."""

from collections.abc import Sequence
from dataclasses import dataclass

from .failure import BuildError
from .lock import Package, Source, total_size

# The installed tree is about 5 times the size of the archives, and the image 1.5 times.
EXPANSION = 7


@dataclass(frozen=True)
class Limits:
    download_bytes: int
    image_bytes: int
    reserve_bytes: int

    def check_download(self, packages: Sequence[Package | Source]) -> None:
        if total_size(packages) > self.download_bytes:
            largest = sorted(packages, key=lambda package: -package.size)[:3]
            names = ", ".join(f"{package.name} ({format_size(package.size)})" for package in largest)
            raise BuildError(
                "TooLarge",
                f"The download would be {format_size(total_size(packages))}, and the limit is "
                f"{format_size(self.download_bytes)}. Remove packages or raise the limit. "
                f"The largest are {names}.",
            )

    def check_image(self, size: int) -> None:
        if size > self.image_bytes:
            raise BuildError(
                "TooLarge",
                f"The image is {format_size(size)}, and the limit is {format_size(self.image_bytes)}. "
                "Remove packages or split the environment.",
            )

    def check_space(self, needed: int, free: int, directory: str) -> None:
        if needed + self.reserve_bytes > free:
            raise BuildError(
                "DiskFull",
                f"The build needs about {format_size(needed + self.reserve_bytes)} of free space in "
                f"{directory}, which has {format_size(free)}. Free some space and try again.",
            )


def format_size(size: int) -> str:
    for unit, factor in (("GiB", 2**30), ("MiB", 2**20), ("KiB", 2**10)):
        if size >= factor:
            return f"{size / factor:.1f} {unit}"
    return f"{size} bytes"
