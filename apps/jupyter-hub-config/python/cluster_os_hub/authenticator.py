"""Logs ClusterUsers in with their password."""

from typing import Any

from jupyterhub import orm
from jupyterhub.auth import Authenticator
from traitlets import Instance

from .account_page import AccountPage
from .accounts import Denied
from .cluster import Cluster
from .pages import PAGES, account_errors, client_address
from .sessions import admit, apply_stamp
from .web_client import Unavailable


class ClusterUserAuthenticator(Authenticator):
    """What all ways to log in share: only enabled ClusterUsers get in, and stay in."""

    cluster = Instance(Cluster).tag(config=True)

    def get_handlers(self, app: Any) -> list[tuple[str, Any]]:
        return [*PAGES, ("/account", AccountPage), *super().get_handlers(app)]

    async def refresh_user(self, user: Any, handler: Any = None, **kwargs: Any) -> dict[str, Any] | bool:
        cookie_id = user.cookie_id
        model: dict[str, Any] | bool = True
        try:
            account = await self.cluster.accounts.find(user.name)
            if account is None:
                apply_stamp(handler.db, user.orm_user, None)
                return False
            # If another request has ended the sessions meanwhile, this response may be the older one.
            if user.cookie_id == cookie_id:
                model = admit(handler, account)
        except Unavailable as error:
            self.log.warning("Cannot check the user %s, who stays logged in: %s", user.name, error)
        return model if user.cookie_id == cookie_id or _has_valid_token(handler) else False


def _has_valid_token(handler: Any) -> bool:
    return bool(handler._token_authenticated and orm.APIToken.find(handler.db, handler.get_auth_token()))


class PasswordAuthenticator(ClusterUserAuthenticator):
    async def authenticate(self, handler: Any, data: dict[str, str] | None) -> dict[str, Any] | None:
        name, password = (data or {}).get("username", ""), (data or {}).get("password", "")
        with account_errors():
            try:
                account = await self.cluster.accounts.login(name.lower(), password, client_address(handler))
            except Denied as denial:
                if denial.status in (400, 401):
                    return None
                raise
        return admit(handler, account)
