"""Logs ClusterUsers in through an OpenID Connect provider."""

from typing import Any

import jwt
from oauthenticator.generic import GenericOAuthenticator
from tornado.web import HTTPError

from .accounts import Account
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
        model = await super().authenticate(handler, data, **kwargs)
        with account_errors():
            return admit(handler, await self.account_of(str(model["name"]), model["auth_state"]))

    async def account_of(self, name: str, auth_state: dict[str, Any]) -> Account:
        account = await self.cluster.accounts.find(name)
        if account is None:
            raise HTTPError(
                403, "This cluster has no enabled user %r. Ask an administrator to add you.", name[:64]
            )
        return account


class EmailAuthenticator(OidcAuthenticator):
    """Finds the ClusterUser by an address that the provider has verified."""

    def user_info_to_username(self, user_info: dict[str, Any]) -> str:
        email = user_info.get("email")
        # In lower case, some other letters turn into ASCII and would match another person's address.
        if not (isinstance(email, str) and email and email.isascii()):
            raise HTTPError(403, "Your provider sent no usable e-mail address. Ask an administrator.")
        return email

    async def account_of(self, name: str, auth_state: dict[str, Any]) -> Account:
        verified = auth_state[self.user_auth_state_key].get("email_verified")
        if verified is None and (claims := self._id_claims(auth_state["id_token"])).get("email") == name:
            # Entra has no email_verified. Its xms_edov means that the user's tenant owns the domain.
            verified = claims.get("email_verified", claims.get("xms_edov"))
        if verified not in (True, "true", "1"):
            raise HTTPError(
                403,
                "Your provider has not verified the address %s. Verify it there, or ask an administrator.",
                name[:254],
            )
        return await self.cluster.accounts.find_by_email(name.lower())

    def _id_claims(self, token: str | None) -> dict[str, Any]:
        """The token came from the provider over TLS, so its signature needs no check (OIDC Core 3.1.3.7)."""
        try:
            return jwt.decode(
                token or "", audience=self.client_id, options={"verify_signature": False, "verify_aud": True}
            )
        except jwt.InvalidTokenError:
            return {}
