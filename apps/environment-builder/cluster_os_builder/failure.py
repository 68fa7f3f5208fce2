"""Why a build failed, in words that are safe to show in a resource's status."""

import re
from typing import Literal

Reason = Literal[
    "ChannelUnreachable",
    "ChecksumMismatch",
    "DiskFull",
    "DownloadFailed",
    "ImportFailed",
    "InstallFailed",
    "InternalError",
    "InvalidRequest",
    "PostLinkFailed",
    "SandboxUnavailable",
    "TooLarge",
    "Unsolvable",
]
RETRYABLE: set[Reason] = {
    "ChannelUnreachable",
    "ChecksumMismatch",
    "DiskFull",
    "DownloadFailed",
    "InternalError",
    "SandboxUnavailable",  # Another node may have one.
}
MAX_MESSAGE = 4000


class BuildError(Exception):
    def __init__(self, reason: Reason, message: str) -> None:
        super().__init__(message)
        self.reason: Reason = reason


def classify(error: BaseException) -> BuildError:
    # rattler, pip, scripts and mksquashfs report a full disk only as text.
    if re.search("No space left on device|Disk quota exceeded", str(error)):
        return BuildError(
            "DiskFull", f"The disk filled up during the build. Free some space and try again.\n{error}"
        )
    if isinstance(error, BuildError):
        return error
    return BuildError(
        "InternalError", f"The builder failed unexpectedly. Try again.\n{type(error).__name__}: {error}"
    )


def sanitize(text: str) -> str:
    """Removes credentials in URLs and terminal control codes, and shortens the middle of a long text."""
    text = re.sub(r"://[^/\s]*@", "://", text)
    text = re.sub(r"/t/[\w-]+", "/t/***", text)
    text = re.sub(r"\x1b\[[0-9;]*[A-Za-z]|[\x00-\x08\x0b-\x1f\x7f-\x9f]", "", text).strip()
    half = MAX_MESSAGE // 2 - 5
    return text if len(text) <= MAX_MESSAGE else f"{text[:half]}\n[...]\n{text[-half:]}"
