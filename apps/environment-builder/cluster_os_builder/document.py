"""Typed access to the JSON files that the builder reads."""

import json
from pathlib import Path
from typing import TypeVar

from .failure import BuildError

T = TypeVar("T")
MAX_BYTES = 4 * 2**20


class Document:
    def __init__(self, name: str, fields: object) -> None:
        self.name = name
        if not isinstance(fields, dict):
            raise self.invalid("an object was expected")
        self._fields = fields

    @classmethod
    def read(cls, path: Path, newest: int = 1) -> "Document":
        try:
            with path.open("rb") as file:
                content = file.read(MAX_BYTES + 1)
            if len(content) > MAX_BYTES:
                raise ValueError(f"it is larger than {MAX_BYTES} bytes")
            document = cls(path.name, json.loads(content))
        except (OSError, ValueError, RecursionError) as error:
            raise BuildError("InvalidRequest", f"Cannot read {path}: {error}") from error
        if not 1 <= document.get("version", 1) <= newest:
            known = " and ".join(f"version {number + 1}" for number in range(newest))
            raise document.invalid(f"this builder reads only {known}. Upgrade cluster-os-environments")
        return document

    def invalid(self, why: str) -> BuildError:
        return BuildError("InvalidRequest", f"{self.name} is not valid: {why}.")

    def get(self, key: str, default: T) -> T:
        """The field, which must have the type of its default."""
        value = self._fields.get(key)
        if value is None:
            return default
        if not isinstance(value, type(default)):
            raise self.invalid(f"{key} must have the type {type(default).__name__}")
        return value

    def child(self, key: str) -> "Document":
        return Document(self.name, self.get(key, {}))

    def children(self, key: str) -> list["Document"]:
        return [Document(self.name, item) for item in self.get(key, list[object]())]

    def strings(self, key: str) -> list[str]:
        values = self.get(key, list[str]())
        if not all(isinstance(value, str) for value in values):
            raise self.invalid(f"{key} must contain only strings")
        return values

    def mapping(self, key: str) -> dict[str, str]:
        child = self.child(key)
        return {name: child.get(name, "") for name in child._fields}
