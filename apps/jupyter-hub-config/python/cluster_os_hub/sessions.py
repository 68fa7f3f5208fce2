"""Ends a user's logins and tokens when the account's stamp differs from the one that the hub has stored."""

import asyncio
from contextlib import suppress
from typing import Any

from jupyterhub import orm
from jupyterhub.utils import new_token
from tornado.log import app_log

from .accounts import Account, Accounts
from .web_client import Unavailable

#: Its members manage servers. JupyterHub's own admin role could also open them.
ADMINISTRATORS = "administrators"
#: How long the hub relies on its last check of a user.
REFRESH_SECONDS = 60


def admit(handler: Any, account: Account) -> dict[str, Any]:
    """Returns JupyterHub's model for a login. Outdated sessions end first, so that the new one stays."""
    if user := orm.User.find(handler.db, account.name):
        apply_stamp(handler.db, user, account)
    return {
        "name": account.name,
        "admin": False,
        "groups": [ADMINISTRATORS] if account.admin else [],
        "user_info": {"stamp": account.stamp} if account.stamp else None,
    }


def apply_stamp(db: Any, user: Any, account: Account | None) -> None:
    """`account` is None if the user is disabled or removed."""
    stored, stamp = _stamp_of(user), account.stamp if account else "disabled"
    if stamp in (None, stored):
        return
    if stored is not None or account is None:
        _end_sessions(db, user)
    user.user_info = {"stamp": stamp}
    db.commit()


async def adopt_sessions(db: Any, accounts: Accounts) -> None:
    """Stamps the users of an older version's database, so that a reset also ends their unused sessions."""
    while names := [user.name for user in db.query(orm.User) if _stamp_of(user) is None]:
        with suppress(Unavailable):
            for name in names:
                account = await accounts.find(name)
                if (user := orm.User.find(db, name)) and _stamp_of(user) is None:
                    apply_stamp(db, user, account)
        await asyncio.sleep(REFRESH_SECONDS)


def _stamp_of(user: Any) -> str | None:
    return (user.user_info or {}).get("stamp")


def _end_sessions(db: Any, user: Any) -> None:
    app_log.info("Ending the logins and tokens of %s", user.name)
    user.cookie_id = new_token()
    has_server = any(spawner.server for spawner in user.orm_spawners.values())
    for token in list(user.api_tokens):
        # Users can choose a token's note, but their tokens expire.
        if has_server and token.expires_at is None and (token.note or "").startswith("Server at "):
            # The server keeps computing, but a copy of its token no longer opens it.
            token.scopes = ["users:activity!user"]
        else:
            db.delete(token)
    for code in list(user.oauth_codes):
        db.delete(code)
