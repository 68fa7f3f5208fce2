"""/hub/account, where users change their own password and SSH keys.

Other users' pages share the hub's origin and can use a session, so each change needs the current password."""

from tornado.web import HTTPError

from .pages import PasswordPage, account_errors, client_address
from .sessions import admit

#: The limit of the accounts service's key reader.
MAX_KEY_BYTES = 65536


class AccountPage(PasswordPage):
    async def get(self) -> None:
        if self.require_login():
            await self.show()

    async def post(self) -> None:
        if not self.require_login():
            return
        subject = "keys" if self.get_body_argument("change", "") == "keys" else "password"
        change = self.change_keys if subject == "keys" else self.change_password
        try:
            with account_errors():
                await change(self.get_body_argument("current", "", strip=False))
        except HTTPError as error:
            self.set_status(error.status_code)
            is_wrong = error.status_code == 401
            await self.show(
                "The current password is wrong. Type it again." if is_wrong else error.get_message()
            )
            return
        self.redirect(f"{self.request.path}?changed={subject}")

    def require_login(self) -> bool:
        if self.current_user is None:
            self.redirect(f"{self.hub.base_url}login?existing=1&next={self.hub.base_url}account")
        return self.current_user is not None

    async def change_password(self, current: str) -> None:
        name, client = self.current_user.name, client_address(self)
        account = await self.accounts.change_password(name, current, self.new_password(), client)
        await self.start_session(admit(self, account))

    async def change_keys(self, current: str) -> None:
        pasted = [text for text in self.request.body_arguments.get("keys", []) if text.strip()]
        add = pasted + [file.body for file in self.request.files.get("file", [])]
        if sum(map(len, add)) > MAX_KEY_BYTES:
            raise HTTPError(413, "That is too large for a public key. Choose a file such as id_ed25519.pub.")
        remove = self.get_body_arguments("remove")
        await self.accounts.change_keys(self.current_user.name, current, add, remove, client_address(self))

    async def show(self, error: str | None = None) -> None:
        """Rejected text is not shown again, because it may be a private key."""
        with account_errors():
            account = await self.accounts.find(self.current_user.name)
        if account is None:
            raise HTTPError(403, "Your account is disabled. Ask an administrator.")
        if account.stamp is None:
            raise HTTPError(503, "The cluster is being upgraded. Try again shortly.")
        self.set_header("Cache-Control", "no-store")
        page = self.render_template(
            "account.html",
            account=account,
            error=error,
            changed=self.get_query_argument("changed", ""),
            oidc=self.authenticator.cluster.config.oidc,
        )
        self.finish(await page)
