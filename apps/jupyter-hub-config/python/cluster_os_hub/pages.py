"""The pages that need no login: first setup, setting a password, and the CA's certificate."""

from collections.abc import Iterator
from contextlib import contextmanager, suppress
from typing import Any

from jupyterhub.handlers import BaseHandler
from jupyterhub.handlers.login import LoginHandler
from tornado.log import app_log
from tornado.web import HTTPError

from .accounts import Account, Accounts, Client, Denied
from .sessions import admit
from .web_client import Unavailable


def client_address(handler: Any) -> Client:
    """The front door replaces X-Forwarded-For and signs it. The accounts service checks the signature."""
    headers = handler.request.headers
    address = headers.get("X-Forwarded-For", "").split(",")[0].strip() or handler.request.remote_ip
    # JupyterHub logs the headers of a failed request.
    return {"client": address, "signature": headers.pop("X-Cluster-Os-Signature", "")}


@contextmanager
def account_errors() -> Iterator[None]:
    """Turns errors of the accounts service into errors for the page."""
    try:
        yield
    except Denied as denial:
        raise HTTPError(denial.status, "%s", str(denial)) from None
    except Unavailable as error:
        app_log.warning("The accounts service is not available: %s", error)
        raise HTTPError(503, "The cluster's accounts service is not available. Try again shortly.") from None


class PasswordPage(BaseHandler):
    """A page on which users type a password."""

    async def prepare(self) -> None:
        await super().prepare()
        if self.subdomain_host and self.request.host_name != self.domain:
            self.redirect(self.subdomain_host + self.request.uri)

    @property
    def accounts(self) -> Accounts:
        accounts: Accounts = self.authenticator.cluster.accounts
        return accounts

    def new_password(self) -> str:
        password = str(self.get_body_argument("password", "", strip=False))
        if password != self.get_body_argument("confirm", "", strip=False):
            raise HTTPError(400, "The two passwords differ. Type them again.")
        return password

    async def start_session(self, model: dict[str, Any]) -> None:
        # Servers cache tokens by session ID. With a new ID, they replace the browser's revoked token at once.
        self.set_session_cookie()
        self.set_login_cookie(await self.auth_to_user(model))


class LoginPage(PasswordPage, LoginHandler):
    def append_query_parameters(self, url: str, exclude: list[str] | None = None) -> str:
        """/hub/spawn would take a leftover parameter as an option, and start a server without asking."""
        return str(super().append_query_parameters(url, [*(exclude or ["next"]), "existing"]))

    async def get(self) -> None:
        if not self.current_user and not self.get_argument("existing", ""):
            with suppress(Unavailable):
                if await self.accounts.needs_setup():
                    self.redirect(f"{self.hub.base_url}setup")
                    return
        await super().get()


class PasswordForm(PasswordPage):
    """A form that sets a user's password and then logs that user in."""

    template: str
    #: The fields that stay filled in after an error.
    kept: tuple[str, ...]

    async def submit(self, password: str) -> Account:
        raise NotImplementedError

    def field(self, name: str) -> str:
        return str(self.get_body_argument(name, ""))

    async def get(self) -> None:
        await self.show()

    async def post(self) -> None:
        try:
            with account_errors():
                model = admit(self, await self.submit(self.new_password()))
        except HTTPError as error:
            self.set_status(error.status_code)
            await self.show(error.get_message())
            return
        if self.authenticator.cluster.config.oidc is None:
            await self.start_session(model)
        self.redirect(f"{self.hub.base_url}spawn")

    async def show(self, error: str | None = None) -> None:
        self.set_header("Cache-Control", "no-store")
        values = {name: self.field(name) for name in self.kept}
        page = self.render_template(self.template, error=error, values=values, action_url=self.request.path)
        self.finish(await page)


class SetupPage(PasswordForm):
    template = "setup.html"
    kept = ("code", "username", "fullname")

    async def get(self) -> None:
        with account_errors():
            needed = await self.accounts.needs_setup()
        if needed:
            await self.show()
        else:
            self.redirect(f"{self.hub.base_url}login?existing=1")

    async def submit(self, password: str) -> Account:
        code, name, full_name = self.field("code"), self.field("username"), self.field("fullname")
        return await self.accounts.set_up(code, name, full_name, password, client_address(self))


class SetPasswordPage(PasswordForm):
    template = "set-password.html"
    kept = ("token",)

    async def submit(self, password: str) -> Account:
        if not self.field("token"):
            raise HTTPError(400, "The link is incomplete. Open all of it, including the part after #.")
        return await self.accounts.set_password(self.field("token"), password, client_address(self))


class CaCertificate(BaseHandler):
    async def get(self) -> None:
        with account_errors():
            certificate = await self.authenticator.cluster.accounts.ca_certificate()
        if certificate is None:
            raise HTTPError(404, "This cluster has no certificate authority of its own.")
        self.set_header("Content-Type", "application/x-pem-file")
        self.set_header("Content-Disposition", 'attachment; filename="cluster-os-ca.crt"')
        self.finish(certificate)


PAGES: list[tuple[str, Any]] = [
    ("/login", LoginPage),
    ("/setup", SetupPage),
    ("/set-password", SetPasswordPage),
    (r"/ca\.crt", CaCertificate),
]
