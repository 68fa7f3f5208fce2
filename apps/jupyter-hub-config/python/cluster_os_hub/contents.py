"""The file browser's backend, changed so that a user can tidy up a full or damaged home."""

import os
from typing import Any

from jupyter_server.services.contents.filecheckpoints import AsyncFileCheckpoints
from jupyter_server.services.contents.largefilemanager import AsyncLargeFileManager
from tornado.web import HTTPError


class Checkpoints(AsyncFileCheckpoints):
    async def list_checkpoints(self, path: str) -> Any:
        """Opening or deleting a file lists its checkpoints, which tries to create their directory."""
        try:
            return await super().list_checkpoints(path)
        except (OSError, HTTPError):
            return []


class Contents(AsyncLargeFileManager):
    def _checkpoints_class_default(self) -> type[Checkpoints]:
        return Checkpoints

    async def delete_file(self, path: str) -> None:
        """Jupyter cannot delete a link that dangles or points to a directory."""
        file = self._get_os_path(path.strip("/"))
        if os.path.islink(file):
            with self.perm_to_403():
                os.unlink(file)
        else:
            await super().delete_file(path)
