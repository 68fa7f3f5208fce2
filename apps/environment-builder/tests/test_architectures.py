import sys

import pytest
from harness import BUILDER, Site
from packages import conda_package, index

# The builder as it runs on ARM64. The packages contain no machine code, so this host can install them.
ON_ARM = [sys.executable, "-c", f"import platform; platform.machine = lambda: 'aarch64'; {BUILDER[2]}"]


@pytest.fixture(autouse=True)
def packages(site: Site) -> None:
    """Only linux-64 has `app` and lib 2.0."""
    conda_package(site.main, "lib-1.0-0", platform="linux-aarch64")
    conda_package(site.main, "data-1.0-0", depends=["lib"], platform="noarch")
    index(site.main)


def test_each_architecture_gets_its_own_packages_at_the_assigned_prefix(site: Site) -> None:
    x86 = site.run("build", "data", name="x86")
    first = x86.document("manifest")
    arm = site.run("build", "data", name="arm", program=ON_ARM, id=first["id"])
    second = arm.document("manifest")
    assert (x86.versions(), arm.versions()) == ({"lib": "2.0", "data": "1.0"}, {"lib": "1.0", "data": "1.0"})
    assert (first["platform"], second["platform"]) == ("linux-64", "linux-aarch64")
    assert first["prefix"] == second["prefix"]
    assert (arm.unpack() / "share/lib").read_text() == "lib-1.0-0"
    again = site.run("build", "data", name="again", program=ON_ARM, id=first["id"], lock=arm)
    assert again.document("manifest") == second


def test_a_package_that_one_architecture_lacks_fails_only_there(site: Site) -> None:
    x86 = site.run("lock", "app", name="x86")
    assert "app" in x86.versions()
    message = site.run("lock", "app", program=ON_ARM).failure("Unsolvable")
    assert "app" in message and "linux-aarch64" in message
    assert "linux-aarch64" in site.run("lock", "app", program=ON_ARM, lock=x86).failure("InvalidRequest")


def test_an_id_cannot_be_a_path(site: Site) -> None:
    assert "hexadecimal" in site.run("lock", "app", id="../app").failure("InvalidRequest")
