import pytest
from harness import Site
from packages import conda_package, index, metadata, publish, python_packages, wheel

TOOL = {"requirements": ["Tool>=1"]}


@pytest.fixture(autouse=True)
def python(site: Site) -> None:
    python_packages(site.main)
    files = {"site-packages/numbers2-1.0.dist-info/METADATA": metadata("numbers2")}
    conda_package(site.main, "numbers2-1.0-0", files, ["python"])
    index(site.main)


def test_wheels_complete_the_conda_packages_and_a_mirror_gives_the_same_image(site: Site) -> None:
    # The builder's own copy of requests must not count as installed.
    wheel(site.simple, "tool", ["numbers2", "requests"])
    wheel(site.simple, "requests")
    url = site.require_login()
    channels = [f"{url}/main"]
    settings: dict[str, object] = {"pipIndexUrl": f"{url}/simple"}
    result = site.run("build", "numbers2", channels=channels, pip=TOOL, imports=["tool"], settings=settings)
    manifest = result.document("manifest")
    assert result.versions("pip") == {"requests": "1.0", "tool": "1.0"}
    assert f"{manifest['prefix']}/bin/python" in (result.unpack() / "bin/tool").read_text()
    assert not result.reveals("s3cret")

    mirror = site.run(
        "mirror", "numbers2", channels=channels, pip=TOOL, settings=settings, name="mirror"
    ).out.as_uri()
    site.requests.clear()
    settings = {"mirrors": {f"{site.url}/main": f"{mirror}/main"}, "pipIndexUrl": f"{mirror}/simple"}
    assert (
        site.run("build", "numbers2", pip=TOOL, settings=settings, name="offline").document("manifest")
        == manifest
    )
    assert site.requests == []


def test_tags_and_markers_are_those_of_the_environment(site: Site) -> None:
    python_packages(site.main, "3.9.7")
    index(site.main)
    requires = ['backport; python_version < "3.10"', 'modern; python_full_version > "3.9.7"']
    wheel(site.simple, "tool", requires, "cp39-cp39-manylinux_2_28_x86_64")
    wheel(site.root / "extra", "backport")
    direct = wheel(site.root, "direct")
    section = {
        "requirements": ["tool", f"{site.url}/direct/{direct.name}"],
        "extraIndexUrls": [f"{site.url}/extra"],
    }
    assert list(site.run("lock", "python=3.9", pip=section).versions("pip")) == ["backport", "direct", "tool"]


def test_unreachable_index(site: Site, closed_url: str) -> None:
    result = site.run("lock", pip=TOOL, settings={"pipIndexUrl": closed_url.replace("://", "://s3cret@")})
    assert closed_url in result.failure("ChannelUnreachable")
    assert not result.reveals("s3cret")


def test_wrong_checksum(site: Site) -> None:
    wheel(site.simple, "tool").write_text("damaged")
    assert "tool-1.0" in site.run("lock", pip=TOOL).failure("ChecksumMismatch")


def test_large_wheel(site: Site) -> None:
    path = publish(site.simple / "tool/tool-1.0-py3-none-any.whl", bytes(9 * 2**20))
    settings: dict[str, object] = {"limits": {"downloadBytes": 8 * 2**20}}
    assert "8.0 MiB" in site.run("lock", pip=TOOL, settings=settings).failure("TooLarge")

    # An index that serves metadata lets the builder reject the wheel without downloading it.
    path.with_suffix(".whl.metadata").write_text(metadata("tool"))
    page = path.with_name("index.html")
    page.write_text(page.read_text().replace("<a ", '<a data-core-metadata="true" '))
    site.requests.clear()
    assert "tool (9.0 MiB)" in site.run("build", pip=TOOL, settings=settings).failure("TooLarge")
    assert site.downloads() == []
