"""GET /hub/api/users/NAME/server/progress, from which the browser learns how a start went."""

import asyncio

from jupyterhub.apihandlers.users import SpawnProgressAPIHandler
from tornado.web import HTTPError

PROGRESS_ROUTES = ("api/users/([^/]+)/server/progress", "api/users/([^/]+)/servers/([^/]*)/progress")


class ProgressHandler(SpawnProgressAPIHandler):
    """JupyterHub responds with 400 while it cleans up a failed start, which would hide the reason."""

    async def get(self, user_name: str, server_name: str = "") -> None:
        try:
            await super().get(user_name, server_name)
        except HTTPError as error:
            if error.status_code != 400:
                raise
            start = self.find_user(user_name).spawners[server_name]._spawn_future
            if start is None:
                raise
            await asyncio.wait([start])
            await super().get(user_name, server_name)
