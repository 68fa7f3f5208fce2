"""Logs ClusterUsers in with their password."""

from typing import Any

from jupyterhub.auth import Authenticator
from traitlets import Instance

from .accounts import Refused
from .cluster import Cluster
from .pages import PAGES, account_errors, auth_model, client_address
from .web_client import Unavailable


class ClusterUserAuthenticator(Authenticator):
    """What all ways to log in share: only enabled ClusterUsers get in, and stay in."""

    cluster = Instance(Cluster).tag(config=True)

    def get_handlers(self, app: Any) -> list[tuple[str, Any]]:
        return [*PAGES, *super().get_handlers(app)]

    async def refresh_user(self, user: Any, handler: Any = None, **kwargs: Any) -> dict[str, Any] | bool:
        try:
            account = await self.cluster.accounts.find(user.name)
        except Unavailable as error:
            self.log.warning("Cannot check the user %s, who stays logged in: %s", user.name, error)
            return True
        return False if account is None else auth_model(account)


class PasswordAuthenticator(ClusterUserAuthenticator):
    async def authenticate(self, handler: Any, data: dict[str, str] | None) -> dict[str, Any] | None:
        name, password = (data or {}).get("username", ""), (data or {}).get("password", "")
        with account_errors():
            try:
                account = await self.cluster.accounts.login(name.lower(), password, client_address(handler))
            except Refused as refusal:
                if refusal.status in (400, 401):
                    return None
                raise
        return auth_model(account)
