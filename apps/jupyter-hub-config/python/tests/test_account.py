import asyncio
from base64 import b64decode
from contextlib import closing
from types import SimpleNamespace
from urllib.parse import urlsplit

import pytest
import requests
from harness import HOSTILE, Browser, Hub, eventually
from jupyterhub import orm
from mocks import PASSWORD

from cluster_os_hub import sessions
from cluster_os_hub.accounts import Account
from cluster_os_hub.authenticator import ClusterUserAuthenticator
from cluster_os_hub.cluster import Cluster

NEW = {"password": "a new password", "confirm": "a new password"}


def new_token(hub, name):
    body = {"auth": {"username": name, "password": PASSWORD}, "note": f"Server at /user/{name}/"}
    token = requests.post(f"{hub.url}/hub/api/users/{name}/tokens", json=body).json()
    assert token["expires_at"] and owner(hub, token["token"]).ok
    return token["token"]


def owner(hub, token):
    return requests.get(f"{hub.url}/hub/api/user", headers={"Authorization": f"token {token}"})


def is_logged_in(browser):
    return browser.open("/hub/account", allow_redirects=False).status_code != 302


@pytest.mark.parametrize("cause", ["passwd", "link", "disable"])
def test_old_logins_and_tokens_stay_invalid(hub, cause):
    name = f"after-{cause}"
    browser, token = hub.user(name), new_token(hub, name)
    account = hub.accounts.users[name]
    if cause == "passwd":
        hub.accounts.reset(name)
    elif cause == "link":
        hub.accounts.links[name] = name
        Browser(hub).submit("/hub/set-password", token=name, **NEW)
    else:
        del hub.accounts.users[name]
    eventually(lambda: not owner(hub, token).ok)
    hub.accounts.users[name] = account
    again = Browser(hub)
    again.submit("/hub/login?existing=1", username=name, password=PASSWORD)
    assert is_logged_in(again) and not is_logged_in(browser) and not owner(hub, token).ok


def test_a_password_change_keeps_only_this_login_and_the_server(hub):
    browser, other = hub.user("changer"), Browser(hub)
    assert "ready" in browser.start("slurm")
    assert "JupyterLab" in browser.open("/user/changer/lab").text
    other.cookies, token = browser.cookies.copy(), new_token(hub, "changer")
    environment = dict(entry.split("=", 1) for entry in hub.slurm.jobs[hub.slurm.last_id]["environment"])
    assert "access:servers" in owner(hub, environment["JUPYTERHUB_API_TOKEN"]).text
    assert "current password is wrong" in browser.submit("/hub/account", current="wrong", **NEW).text
    assert "differ" in browser.submit("/hub/account", current=PASSWORD, password="other").text
    assert browser.post(f"{hub.url}/hub/account", data={"current": PASSWORD, **NEW}).status_code == 403
    assert is_logged_in(other)

    assert "was changed" in browser.submit("/hub/account", current=PASSWORD, **NEW).text
    assert hub.accounts.forms[-1]["newPassword"] == NEW["password"]
    assert not is_logged_in(other) and not owner(hub, token).ok
    scopes = owner(hub, environment["JUPYTERHUB_API_TOKEN"]).json()["scopes"]
    assert "users:activity!user=changer" in scopes and "access:servers" not in str(scopes)
    page = browser.open("/user/changer/lab")
    assert "JupyterLab" in page.text and any("oauth_callback" in step.url for step in page.history)
    hub.stop("changer")


def test_keys_and_the_signed_address_reach_the_accounts_service_unchanged(hub):
    browser = hub.user("keys")
    browser.headers["X-Cluster-Os-Signature"] = "signed"
    hub.accounts.users["keys"]["sshKeys"] = [
        {"type": "ssh-rsa", "fingerprint": "SHA256:a", "comment": HOSTILE}
    ]
    upload, fields = "a key".encode("utf-16"), {"change": "keys", "keys": "PRIVATE", "remove": "SHA256:a"}
    page = browser.submit("/hub/account", {"file": upload}, current=PASSWORD, **fields)
    assert "were saved" in page.text and "SHA256:a" in page.text and "<script>alert" not in page.text
    assert page.headers["Cross-Origin-Opener-Policy"] == "noopener-allow-popups"
    sent = hub.accounts.forms[-1]
    assert [b64decode(one) for one in sent["add"]] == [b"PRIVATE", upload]
    assert (sent["remove"], sent["client"], sent["signature"]) == (["SHA256:a"], "192.0.2.7", "signed")
    denied = browser.submit("/hub/account", current="wrong", **fields)
    assert denied.status_code == 401 and "PRIVATE" not in denied.text
    assert "too large" in browser.submit("/hub/account", {"file": bytes(70000)}, **fields).text


def test_sessions_survive_an_upgrade_and_parallel_requests_do_not_survive_a_reset(monkeypatch):
    monkeypatch.setattr(sessions, "REFRESH_SECONDS", 0)
    db, user = orm.new_session_factory("sqlite:///:memory:")(), orm.User(name="ada", cookie_id="old")
    db.add(user)
    db.commit()
    # None is the response of an older accounts service.
    stamps = iter([None, "first", None, "first", "reset", "reset", "first"])

    async def find(name):
        await asyncio.sleep(0)
        return Account(name=name, admin=False, ready=True, stamp=next(stamps))

    async def refresh(count):
        handler = SimpleNamespace(db=db, _token_authenticated=False)
        return await asyncio.gather(*(authenticator.refresh_user(user, handler) for _ in range(count)))

    authenticator = ClusterUserAuthenticator(cluster=Cluster(None, None, SimpleNamespace(find=find)))
    asyncio.run(sessions.adopt_sessions(db, authenticator.cluster.accounts))
    assert user.user_info == {"stamp": "first"}
    assert all(asyncio.run(refresh(2))) and user.cookie_id == "old"
    assert not any(asyncio.run(refresh(3))) and user.user_info == {"stamp": "reset"}


class FrontDoor(requests.adapters.HTTPAdapter):
    """Sends requests for any https name to the proxy."""

    def __init__(self, proxy):
        super().__init__()
        self.proxy = proxy

    def send(self, request, **options):
        plain = request.copy()
        plain.url = self.proxy + request.path_url
        plain.headers.update({"Host": urlsplit(request.url).netloc, "X-Forwarded-Proto": "https"})
        return self.build_response(request, super().send(plain).raw)


def test_with_user_domains_servers_and_passwords_have_different_origins(tmp_path):
    site = "https://hub.cluster.test"
    with closing(Hub(tmp_path, subdomainHost=site, idleTimeoutSeconds=None)) as hub:
        hub.wait().accounts.add("ada.lovelace", admin=True)
        (hub.homes / "ada.lovelace").mkdir(parents=True)
        browser = Browser(SimpleNamespace(url=site, outcome=hub.outcome), "ada.lovelace")
        browser.mount("https://", FrontDoor(hub.url))
        browser.submit("/hub/login", username=browser.name, password=PASSWORD)
        assert "ready" in browser.start("slurm")
        page = browser.open("/user/ada.lovelace/lab")
        host = urlsplit(page.url).netloc
        assert "JupyterLab" in page.text and host.split(".", 1)[1] == "hub.cluster.test"
        for other in (host, "cluster-os.local"):
            assert browser.get(f"https://{other}/hub/set-password").url == f"{site}/hub/set-password"
