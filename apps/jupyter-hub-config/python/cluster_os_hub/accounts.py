"""Client of the operator's accounts service, the hub's only access to ClusterUsers."""

import re
from base64 import b64encode
from pathlib import Path

from .config import Model
from .web_client import Response, Unavailable, request

LOGIN_NAME = re.compile(r"[a-z_][a-z0-9_.-]{0,63}")

#: The fields of a request that identify the browser for the rate limits.
Client = dict[str, str]


class SshKey(Model):
    type: str
    fingerprint: str
    comment: str


class Account(Model):
    name: str
    uid: int | None = None
    #: GIDs by group name.
    groups: dict[str, int] | None = None
    admin: bool
    ready: bool
    #: Why the account is not ready.
    message: str | None = None
    #: Changes when the user's sessions must end. None if the service is of an older version.
    stamp: str | None = None
    has_password: bool = False
    ssh_keys: tuple[SshKey, ...] = ()


class Denied(Exception):
    """The service rejected a request. The message is meant for the user."""

    def __init__(self, status: int, message: str) -> None:
        super().__init__(message)
        self.status = status


class Accounts:
    """Every method raises Unavailable if the outcome is unknown."""

    def __init__(self, url: str, token_file: Path) -> None:
        self._url = url.rstrip("/")
        self._token_file = token_file

    async def login(self, name: str, password: str, client: Client) -> Account:
        return await self._account("/v1/login", {"name": name, "password": password, **client})

    async def set_up(self, code: str, name: str, full_name: str, password: str, client: Client) -> Account:
        body = {"code": code, "name": name, "password": password, **client}
        return await self._account("/v1/setup", body | ({"fullName": full_name} if full_name else {}))

    async def set_password(self, token: str, password: str, client: Client) -> Account:
        return await self._account("/v1/password", {"token": token, "password": password, **client})

    async def change_password(self, name: str, password: str, new: str, client: Client) -> Account:
        body = {"password": password, "newPassword": new, **client}
        return await self._account(f"/v1/users/{name}/password", body)

    async def change_keys(
        self, name: str, password: str, add: list[bytes], remove: list[str], client: Client
    ) -> None:
        body = {"password": password, "add": [b64encode(one).decode() for one in add], "remove": remove}
        await self._call("POST", f"/v1/users/{name}/ssh-keys", {**body, **client}, timeout=40)

    async def find(self, name: str) -> Account | None:
        """None if the user is unknown or disabled."""
        response = await self._get(f"/v1/users/{name}") if LOGIN_NAME.fullmatch(name) else None
        return None if response is None else Account.model_validate(response.json())

    async def find_by_email(self, email: str) -> Account:
        return await self._account("/v1/find-by-email", {"email": email})

    async def needs_setup(self) -> bool:
        response = await self._get("/v1/setup")
        return response is not None and response.json().get("needed") is True

    async def time_zone(self) -> str | None:
        response = await self._get("/v1/time-zone")
        return None if response is None else response.json().get("name")

    async def ca_certificate(self) -> bytes | None:
        response = await self._get("/v1/ca.crt")
        return None if response is None else response.body

    async def slurm_token(self, name: str) -> str:
        response = await self._call("POST", f"/v1/users/{name}/slurm-token", {}, timeout=10)
        return str(response.json()["token"])

    async def _account(self, path: str, body: dict[str, str]) -> Account:
        # Setup waits up to 25 seconds for the new user's UID.
        return Account.model_validate((await self._call("POST", path, body, timeout=40)).json())

    async def _get(self, path: str) -> Response | None:
        try:
            return await self._call("GET", path, None, timeout=5)
        except Denied as denial:
            if denial.status == 404:
                return None
            raise Unavailable(str(denial)) from None

    async def _call(self, method: str, path: str, body: object, timeout: float) -> Response:
        # The kubelet replaces the token before it expires.
        headers = {"Authorization": f"Bearer {self._token_file.read_text().strip()}"}
        response = await request(method, self._url + path, headers, body, timeout)
        if response.status < 300:
            return response
        message = str(response.json().get("message", f"HTTP status {response.status}"))
        # 403 is about the hub's own token, not about the user.
        if response.status == 403 or response.status >= 500:
            raise Unavailable(message)
        raise Denied(response.status, message)
