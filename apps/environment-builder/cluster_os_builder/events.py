"""Reports progress and the result as lines of JSON."""

import json
from contextlib import suppress
from pathlib import Path
from typing import Literal

from .failure import RETRYABLE, BuildError, sanitize
from .files import write_json

Stage = Literal["Solving", "Downloading", "Installing", "Verifying", "Packing"]


class Events:
    def __init__(self, progress_file: Path | None) -> None:
        self._progress_file = progress_file
        self._stage: Stage = "Solving"

    def progress(self, stage: Stage, message: str, **counts: int) -> None:
        self._stage = stage
        self._emit({"event": "progress", "stage": stage, "message": message, **counts})

    def done(self, **result: str) -> None:
        self._emit({"event": "done", **result})

    def failure(self, error: BuildError, file: Path) -> None:
        details = {
            "reason": error.reason,
            "message": sanitize(str(error)),
            "retryable": error.reason in RETRYABLE,
        }
        self._emit({"event": "failure", "stage": self._stage, **details}, file)

    def _emit(self, fields: dict[str, object], file: Path | None = None) -> None:
        event = {"version": 1, **fields}
        for path in filter(None, (file, self._progress_file)):
            # On a full disk, the event must still reach standard output.
            with suppress(OSError):
                write_json(path, event)
        print(json.dumps(event), flush=True)
