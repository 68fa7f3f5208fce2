"""Logs ClusterUsers in through an OpenID Connect provider."""

from typing import Any

from oauthenticator.generic import GenericOAuthenticator
from tornado.web import HTTPError

from .authenticator import ClusterUserAuthenticator
from .pages import account_errors
from .sessions import admit


class OidcAuthenticator(ClusterUserAuthenticator, GenericOAuthenticator):
    def normalize_username(self, username: str) -> str:
        """A provider may give "Ada" and "ada" to different users, so the claim must match exactly."""
        return username

    def get_user_groups(self, auth_state: object) -> set[str]:
        """The ClusterUser decides who is an administrator, and the provider's groups are ignored."""
        return set()

    async def authenticate(self, handler: Any, data: Any = None, **kwargs: Any) -> dict[str, Any]:
        name = str((await super().authenticate(handler, data, **kwargs))["name"])
        with account_errors():
            account = await self.cluster.accounts.find(name)
        if account is None:
            raise HTTPError(
                403, "This cluster has no enabled user %r. Ask an administrator to add you.", name[:64]
            )
        return admit(handler, account)
