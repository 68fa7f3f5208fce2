"""The file browser's backend, which flushes what it saves, and lets a user tidy up a full or damaged home."""

import asyncio
import os
from collections.abc import Callable
from typing import Any

from jupyter_server.services.contents.filecheckpoints import AsyncFileCheckpoints
from jupyter_server.services.contents.largefilemanager import AsyncLargeFileManager
from tornado.web import HTTPError

from .flush import flush_backups, flush_entry, flush_file, flush_tree

LAST_CHUNK = -1

flush_backups()


async def store(flush: Callable[[str], None], path: str) -> None:
    """Flushes in a thread, so that the server responds to other requests meanwhile."""
    try:
        await asyncio.to_thread(flush, path)
    except OSError as error:
        message = f"Cannot store {os.path.basename(path)}: {error.strerror}. Save or upload it again."
        raise HTTPError(500, message) from error


class Checkpoints(AsyncFileCheckpoints):
    async def list_checkpoints(self, path: str) -> Any:
        """Opening or deleting a file lists its checkpoints, which tries to create their directory."""
        try:
            return await super().list_checkpoints(path)
        except (OSError, HTTPError):
            return []

    async def _copy(self, src: str, dest: str) -> None:
        """Creates or restores a checkpoint."""
        await super()._copy(src, dest)
        await store(flush_file, dest)


class Contents(AsyncLargeFileManager):
    def _checkpoints_class_default(self) -> type[Checkpoints]:
        return Checkpoints

    async def save(self, model: dict[str, Any], path: str = "") -> Any:
        """Jupyter flushes neither the directory entry nor an upload's later chunks."""
        saved = await super().save(model, path)
        if model.get("chunk") in (None, LAST_CHUNK):
            await store(flush_file, self._get_os_path(saved["path"]))
        return saved

    async def copy(self, from_path: str, to_path: str | None = None) -> Any:
        copied = await super().copy(from_path, to_path)
        if copied["type"] == "directory":
            await store(flush_tree, self._get_os_path(copied["path"]))
        return copied

    async def rename_file(self, old_path: str, new_path: str) -> None:
        """A move to another mount or quota, such as a project's, copies the data and deletes the original."""
        old, new = (self._get_os_path(path.strip("/")) for path in (old_path, new_path))
        inode = os.lstat(old).st_ino if os.path.lexists(old) else None
        await super().rename_file(old_path, new_path)
        is_copy = old != new and os.lstat(new).st_ino != inode and not os.path.islink(new)
        await store(flush_tree if is_copy else flush_entry, new)

    async def delete_file(self, path: str) -> None:
        """Jupyter cannot delete a link that dangles or points to a directory."""
        file = self._get_os_path(path.strip("/"))
        if os.path.islink(file):
            with self.perm_to_403():
                os.unlink(file)
        else:
            await super().delete_file(path)
