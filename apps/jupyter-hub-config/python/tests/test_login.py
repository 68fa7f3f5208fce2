from contextlib import closing
from urllib.parse import parse_qs, urlsplit

from harness import HOSTILE, Browser, Hub, eventually
from mocks import CODE, PASSWORD, Provider


def test_the_setup_code_creates_the_first_administrator(hub):
    for user in hub.accounts.users.values():
        user["admin"] = False
    browser = Browser(hub)
    assert urlsplit(browser.open("/").url).path == "/hub/setup"
    fields = {"username": "first", "fullname": HOSTILE, "password": PASSWORD, "confirm": PASSWORD}
    wrong = browser.submit("/hub/setup", code="wrong", **fields)
    assert wrong.status_code == 401 and "That is wrong." in wrong.text
    assert "<script>alert" not in wrong.text and "&lt;script&gt;alert" in wrong.text
    assert "differ" in browser.submit("/hub/setup", code=CODE, **fields | {"confirm": "other"}).text
    page = browser.submit("/hub/setup", code=CODE, **fields)
    assert urlsplit(page.url).path == "/hub/spawn"
    assert "Secure" in page.history[0].headers["Set-Cookie"]
    assert browser.open("/hub/admin").ok
    assert urlsplit(Browser(hub).open("/hub/setup").url).path == "/hub/login"
    assert CODE not in hub.log.read_text() and PASSWORD not in hub.log.read_text()


def test_a_link_sets_the_password_once(hub):
    hub.accounts.add("linked")
    hub.accounts.links["secret"] = "linked"
    fields = {"password": PASSWORD, "confirm": PASSWORD}
    assert "incomplete" in Browser(hub).submit("/hub/set-password", **fields).text
    browser = Browser(hub)
    assert browser.submit("/hub/set-password", token="secret", **fields).url.endswith("/hub/spawn")
    assert browser.open("/hub/admin").status_code == 403
    assert Browser(hub).submit("/hub/set-password", token="secret", **fields).status_code == 401


def test_a_failed_login_shows_the_reason(hub):
    def log_in(name):
        return Browser(hub).submit("/hub/login?existing=1", username=name, password="wrong")

    assert "Invalid username or password" in log_in("nobody").text
    assert hub.accounts.forms[-1]["client"] == "192.0.2.7"
    limited = log_in("limited")
    assert limited.status_code == 429 and "100% &lt;b&gt;blocked" in limited.text
    hub.accounts.down = True
    try:
        assert "accounts service is not available" in log_in("nobody").text
    finally:
        hub.accounts.down = False


def test_a_disabled_user_starts_nothing(hub):
    browser = hub.user("disabled")
    del hub.accounts.users["disabled"]
    assert "disabled or does not exist" in browser.start("slurm")
    assert hub.slurm.alive() == []


def test_the_ca_certificate_needs_no_login(hub):
    assert Browser(hub).open("/hub/ca.crt").text.startswith("-----BEGIN CERTIFICATE-----")


def oidc_login(browser):
    target = browser.open("/hub/oauth_login", allow_redirects=False).headers["Location"]
    state = parse_qs(urlsplit(target).query)["state"][0]
    return browser.open("/hub/oauth_callback", params={"code": "code", "state": state})


def test_oidc_maps_a_verified_address_to_its_user(tmp_path):
    provider = Provider()
    with closing(provider), closing(Hub(tmp_path, oidc=provider.settings() | {"matchEmail": True})) as hub:
        hub.wait().accounts.add("u2023")
        hub.accounts.addresses["k2023@example.org"] = "u2023"
        own, verified = {"email": "K2023@Example.org"}, {"email_verified": True}

        def log_in(user_info, id_claims=None):
            provider.user_info, provider.id_claims = {"preferred_username": "u2023"} | user_info, id_claims
            return oidc_login(Browser(hub))

        for claims in [
            (own | verified,),
            (own | {"email_verified": "true"},),
            (own, own | verified),
            (own, own | {"xms_edov": True}),
        ]:
            page = log_in(*claims)
            assert page.url.endswith("/hub/spawn") and "u2023" in page.text, claims
        for claims in [
            (own,),
            (own | {"email_verified": "false"},),
            (own | {"email_verified": False}, own | {"xms_edov": True}),
            (own, own),
            (own, own | {"xms_edov": False}),
            (own, own | {"xms_edov": True, "aud": "another-client"}),
            (own, {"email": "eve@example.org", "xms_edov": True}),
            ({"email": HOSTILE},),
        ]:
            page = log_in(*claims)
            assert page.status_code == 403 and "has not verified" in page.text, claims
            assert "<script>alert" not in page.text
        for email in (None, "\N{KELVIN SIGN}2023@example.org"):
            assert "no usable e-mail address" in log_in({"email": email} | verified).text
        for email in ("u2023", "u2023@example.org"):
            assert "no such user" in log_in({"email": email} | verified).text


def test_oidc_admits_only_cluster_users_and_idle_servers_are_culled(tmp_path):
    provider = Provider()
    oidc = provider.settings() | {"displayName": HOSTILE}
    with closing(provider), closing(Hub(tmp_path, oidc=oidc, idleTimeoutSeconds=4)) as hub:
        hub.wait().accounts.add("ada", admin=True)
        (hub.homes / "ada").mkdir(parents=True)

        def log_in(claim):
            provider.user_info, browser = {"preferred_username": claim}, Browser(hub, claim)
            return browser, oidc_login(browser)

        page = Browser(hub).open("/hub/login").text
        assert "&lt;script&gt;alert" in page and "password_input" not in page
        for claim in ("Ada", "stranger", "../setup", HOSTILE):
            _, denied = log_in(claim)
            assert denied.status_code == 403 and "<script>alert" not in denied.text
        browser, page = log_in("ada")
        assert page.url.endswith("/hub/spawn") and browser.open("/hub/admin").ok
        page = browser.open("/hub/account").text
        assert "your cluster password" in page and "<script>alert" not in page
        hub.accounts.users["ada"]["hasPassword"] = False
        page = browser.open("/hub/account").text
        assert "cluster-os user link ada" in page and 'type="password"' not in page
        browser.submit("/hub/spawn", profile="slurm")
        eventually(lambda: hub.slurm.jobs.get(1, {}).get("cancelled"))
        eventually(lambda: "Culling server ada" in hub.log.read_text())
