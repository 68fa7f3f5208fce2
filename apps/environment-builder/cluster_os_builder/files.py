"""File helpers."""

import hashlib
import json
import shutil
import subprocess
from pathlib import Path


def write_text(path: Path, text: str) -> None:
    """Replaces the file atomically."""
    draft = path.with_name(f".{path.name}.part")
    draft.write_text(text)
    draft.replace(path)


def write_json(path: Path, document: dict[str, object]) -> None:
    write_text(path, json.dumps(document) + "\n")


def sha256_of(path: Path) -> str:
    with path.open("rb") as file:
        return hashlib.file_digest(file, "sha256").hexdigest()


def remove_tree(path: Path) -> None:
    shutil.rmtree(path, ignore_errors=True)
    if path.exists():
        # Packages can contain read-only directories.
        subprocess.run(["chmod", "--recursive", "u+rwX", path], check=False)
        shutil.rmtree(path)
