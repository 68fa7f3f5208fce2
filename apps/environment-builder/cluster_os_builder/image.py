"""Packs a tree into a SquashFS image whose bytes depend only on the files."""

import subprocess
from pathlib import Path

from .failure import BuildError
from .limits import Limits

OPTIONS = [
    *("-noappend", "-quiet", "-no-progress", "-exit-on-error"),
    # The default level takes many times as long for a slightly smaller image.
    *("-comp", "zstd", "-Xcompression-level", "3"),
    # The default is a quarter of the host's memory.
    *("-mem", "128M"),
    *("-all-root", "-no-xattrs", "-no-hardlinks", "-all-time", "0", "-mkfs-time", "0"),
]


def pack(mksquashfs: str, tree: Path, image: Path, limits: Limits) -> None:
    draft = image.with_name(f".{image.name}.part")
    try:
        # mksquashfs rejects the time options if it inherits SOURCE_DATE_EPOCH.
        result = subprocess.run(
            [mksquashfs, tree, draft, *OPTIONS], env={}, capture_output=True, errors="replace"
        )
        if result.returncode != 0:
            raise BuildError(
                "InternalError",
                f"mksquashfs exited with status {result.returncode}. Try again.\n{result.stderr}",
            )
        limits.check_image(draft.stat().st_size)
        draft.replace(image)
    finally:
        draft.unlink(missing_ok=True)
