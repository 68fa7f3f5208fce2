import socket
from typing import Any

import pytest
from harness import Site
from packages import conda_package, index


def test_lock_is_in_dependency_order_and_needs_no_download(site: Site) -> None:
    result = site.run("lock", "App")
    assert list(result.versions().items()) == [("lib", "1.0"), ("app", "1.0")]
    assert f"@EXPLICIT\n{site.url}/main/linux-64/lib-1.0-0.conda#" in (result.out / "lock.txt").read_text()
    assert site.downloads() == []


def test_channel_with_the_layout_of_open_ce(site: Site) -> None:
    channel = site.root / "pub/open-ce/current"
    for stem, depends in {
        "_pytorch_select-1.0-cpu_2": [],
        "pytorch-base-2.1.2-cpu_py311_pb4.21.12_4": ["_pytorch_select 1.0", "lib >=2"],
        "pytorch-cpu-2.1.2-py311_1": ["pytorch-base 2.1.2 cpu_*"],
        "lib-1.5-0": [],
    }.items():
        conda_package(channel, stem, depends=depends, extension="tar.bz2")
    conda_package(site.main, "pytorch-cpu-2.1.9-0")
    index(channel)
    index(site.main)
    channels = [f"{site.url}/pub/open-ce/current/", f"{site.url}/main"]

    result = site.run("build", "pytorch-cpu 2.1.*", channels=channels)
    # The first channel wins over a newer version, and the second supplies what the first cannot.
    assert (result.unpack() / "share/pytorch-cpu").read_text() == "pytorch-cpu-2.1.2-py311_1"
    assert result.versions()["lib"] == "2.0"
    assert site.run("lock", "pytorch-cpu 2.1.*", channels=channels[::-1]).versions() == {
        "pytorch-cpu": "2.1.9"
    }


@pytest.mark.parametrize("spec", ["extra::lib", "extra/linux-64::lib<2"])
def test_channel_of_a_spec_is_added_and_mirrored(site: Site, spec: str) -> None:
    conda_package(site.root / "copy", "lib-0.5-0")
    index(site.root / "copy")
    # The proxy keeps the test on loopback even if the mirror is ignored.
    result = site.run(
        "lock", spec, settings={"mirrors": {"extra": f"{site.url}/copy"}, "proxy": {"https": site.url}}
    )
    assert result.document("lock")["conda"][0]["url"].endswith("/extra/linux-64/lib-0.5-0.conda")


def test_mirror_with_a_password(site: Site, closed_url: str) -> None:
    channel = f"{closed_url}/main"
    result = site.run(
        "build", "app", channels=[channel], settings={"mirrors": {channel: f"{site.require_login()}/main"}}
    )
    assert result.document("lock")["conda"][0]["url"].startswith(channel)
    assert not result.reveals("s3cret")


def test_wrong_password(site: Site) -> None:
    result = site.run("lock", "app", channels=[f"{site.require_login().replace('ada', 'bob')}/main"])
    assert "401" in result.failure("ChannelUnreachable")
    assert not result.reveals("s3cret")


def test_proxy_and_its_exceptions(site: Site, closed_url: str) -> None:
    direct = site.run("build", "lib", settings={"proxy": {"http": closed_url, "noProxy": ["127.0.0.0/8"]}})
    assert direct.versions() == {"lib": "2.0"}
    proxied = site.run(
        "build", "app", channels=[f"{closed_url}/main"], settings={"proxy": {"http": site.require_login()}}
    )
    assert "app" in proxied.versions()
    assert f"GET {closed_url}/main/linux-64/app-1.0-0.conda" in site.requests


def test_conflict_has_the_words_of_the_solver(site: Site) -> None:
    result = site.run("build", "app", "lib=2")
    assert "lib <2" in result.failure("Unsolvable")
    assert not result.events[-1]["retryable"]


def test_pins_that_the_replacement_channel_lacks_are_the_cause(site: Site) -> None:
    result = site.run("lock", "app=1.0=h5eee18b_0", "lib=1.5", "lib=1", replacementChannel="forge")
    message = result.failure("Unsolvable")
    assert message.startswith("forge replaces") and "h5eee18b_0, lib 1.5.*. Remove" in message
    conflict = site.run("lock", "app", "lib=2", replacementChannel="forge")
    assert "replaces" not in conflict.failure("Unsolvable")


def test_added_channel_may_be_unreachable_unless_it_is_needed(site: Site, closed_url: str) -> None:
    channels = [f"{site.url}/main", f"{closed_url}/default"]
    assert "app" in site.run("lock", "app", channels=channels, addedChannels=channels[1:]).versions()
    result = site.run("lock", "other", channels=channels, addedChannels=channels[1:])
    message = result.failure("ChannelUnreachable")
    assert closed_url in message and "nodefaults" in message


def test_cuda_only_on_request(site: Site) -> None:
    conda_package(site.main, "gpu-1-0", depends=["__cuda >=12", "__glibc >=2.39"])
    index(site.main)
    assert "set `cuda`" in site.run("lock", "gpu").failure("Unsolvable")
    assert site.run("lock", "gpu", cuda="12.9").versions() == {"gpu": "1"}


def test_unreachable_channel_is_named(site: Site, closed_url: str) -> None:
    with socket.create_server(("127.0.0.1", 0)) as unresponsive:
        for url, why, timeout in (
            (f"{closed_url}/gone", "Connection refused", 30),
            (f"http://127.0.0.1:{unresponsive.getsockname()[1]}/unresponsive", "timed out", 1),
            (f"{site.url}/typo", "noarch", 30),
        ):
            result = site.run("lock", "app", channels=[url], settings={"timeoutSeconds": timeout})
            message = result.failure("ChannelUnreachable")
            assert url in message and why in message
            assert result.events[-1]["retryable"]


@pytest.mark.parametrize(
    ("spec", "fields", "words"),
    [
        ("lib >=>2", {}, "lib >=>2"),
        ("./lib-1-0.conda", {}, "is a file"),
        ("lib", {"version": 2}, "only version 1"),
        ("lib", {"channels": "main"}, "channels must"),
        ("lib", {"channels": ["ftp://127.0.0.1/main"]}, "must start with"),
        ("lib", {"imports": ["os; print()"]}, "imports"),
        ("lib", {"variables": {"A": "\0"}}, "NUL"),
        ("lib", {"pip": {"requirements": ["-e ."]}}, "-e ."),
    ],
)
def test_invalid_request(site: Site, spec: str, fields: dict[str, Any], words: str) -> None:
    assert words in site.run("lock", spec, **fields).failure("InvalidRequest")
    assert site.requests == []
