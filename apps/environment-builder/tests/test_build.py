import hashlib
import json
import os
from itertools import groupby

import pytest
from harness import BUILDER, PROJECT, Site
from packages import PLACEHOLDER, PYTHON_VERSION, conda_package, index, python_packages


def add_script(site: Site, script: str) -> None:
    conda_package(site.main, "hook-1.0-0", {"bin/.hook-post-link.sh": script})
    index(site.main)


def test_image_and_manifest(site: Site) -> None:
    python_packages(site.main)
    files = {
        "site-packages/ipykernel.py": "import os\nassert os.environ['A'] + os.environ['B'] == '$(id) b'",
        "site-packages/template.py": "{% not Python %}",
        "etc/conda/activate.d/b.sh": "export B=' b'",
        "etc/path": PLACEHOLDER,
    }
    conda_package(site.main, "ipykernel-7-0", files, ["python"], entry_points=["kernel = ipykernel:main"])
    index(site.main)
    result = site.run("build", "ipykernel", variables={"A": "$(id)"}, program=[str(PROJECT / "run")])
    manifest, tree = result.document("manifest"), result.unpack()

    image = (result.out / "image.sqfs").read_bytes()
    assert (manifest["digest"], manifest["sizeBytes"]) == (
        f"sha256:{hashlib.sha256(image).hexdigest()}",
        len(image),
    )
    assert (manifest["python"], manifest["kernel"]) == (PYTHON_VERSION, True)
    assert [package["name"] for package in manifest["packages"] if package["requested"]] == ["ipykernel"]
    assert (tree / "etc/path").read_text() == f"/opt/cluster-os/envs/{manifest['id']}"
    assert f"{manifest['prefix']}/bin/python" in (tree / "bin/kernel").read_text()
    assert {path.stat().st_mode & 0o7777 for path in [tree, *tree.rglob("*")]} == {0o644, 0o755}
    unchecked_hash = 1
    assert [path.read_bytes()[4] for path in tree.rglob("*.pyc")] == [unchecked_hash]
    stages = [stage for stage, _ in groupby(event["stage"] for event in result.events[:-1])]
    assert stages == ["Solving", "Downloading", "Installing", "Verifying", "Packing"]
    assert json.loads(result.out.with_name("progress").read_text())["id"] == manifest["id"]


def test_same_lock_gives_same_digest_after_the_channel_moved_on(site: Site) -> None:
    first = site.run("build", "app")
    conda_package(site.main, "app-2.0-0")
    index(site.main)
    assert site.run("build", "app", lock=first, name="other place").document("manifest") == first.document(
        "manifest"
    )
    changed = site.run("lock", "app", lock=first, name="third", variables={"A": "1"})
    assert changed.document("lock")["id"] != first.document("lock")["id"]


def test_post_link_script_has_its_prefix_and_nothing_else(site: Site) -> None:
    add_script(
        site,
        f"""exec >"$PREFIX/report"
        echo "$PKG_NAME $PKG_VERSION $PKG_BUILDNUM $(id -u) ${{no_proxy:-clean}}"
        (: >/dev/tcp/127.0.0.1/{site.server_port}) || echo offline
        [ -e {site.directory} ] || echo hidden
        [ -w /usr ] || echo read-only""",
    )
    report = (site.run("build", "hook").unpack() / "report").read_text()
    assert report.splitlines() == ["hook 1.0 3 65534 clean", "offline", "hidden", "read-only"]


def test_failing_post_link_script(site: Site) -> None:
    add_script(site, 'seq 100000; echo "no license" >"$PREFIX/.messages.txt"; exit 7')
    message = site.run("build", "hook").failure("PostLinkFailed")
    assert "hook 1.0" in message and "no license" in message and "status 7" in message
    assert len(message) <= 4000


def test_failing_import(site: Site) -> None:
    python_packages(site.main)
    index(site.main)
    assert site.run("build", "python", imports=["json"]).document("manifest")["kernel"] is False
    assert "No module named 'numpy'" in site.run("build", "python", imports=["numpy"]).failure("ImportFailed")


def test_retry_after_a_damaged_and_a_missing_file(site: Site) -> None:
    archive = site.main / "linux-64/lib-2.0-0.conda"
    content = archive.read_bytes()
    archive.write_bytes(content[::-1])
    assert archive.name in site.run("build", "lib").failure("ChecksumMismatch")
    archive.unlink()
    failed = site.run("build", "lib")
    assert "404" in failed.failure("DownloadFailed")
    archive.write_bytes(content)
    site.fail_once.add(f"/main/linux-64/{archive.name}")
    result = site.run("build", "lib", lock=failed)
    assert (result.unpack() / "share/lib").exists()
    assert not (result.out / "failure.json").exists()


def test_retry_downloads_only_what_is_damaged_and_ignores_leftovers(site: Site) -> None:
    first = site.run("build", "app").document("manifest")
    work = site.directory / "run/work"
    next(work.rglob("app-*")).write_text("damaged")
    (work / "scratch/tree/leftover").mkdir(parents=True)
    site.requests.clear()
    assert site.run("build", "app").document("manifest") == first
    assert site.downloads() == ["GET /main/linux-64/app-1.0-0.conda"]


def test_size_limits(site: Site) -> None:
    message = site.run("build", "app", settings={"limits": {"downloadBytes": 100}}).failure("TooLarge")
    assert "limit is 100 bytes" in message and "app (" in message
    assert site.downloads() == []
    assert "The image is" in site.run("build", "app", settings={"limits": {"imageBytes": 100}}).failure(
        "TooLarge"
    )


def with_small_disk(site: Site, directory: str) -> list[str]:
    disk = ["--size", str(4 * 2**20), "--tmpfs", str(site.directory / "run" / directory)]
    return ["bwrap", "--dev-bind", "/", "/", *disk, *BUILDER]


def test_lack_of_space_is_found_before_the_download(site: Site) -> None:
    conda_package(site.main, "large-1-0", {"data": os.urandom(2**20)})
    index(site.main)
    result = site.run(
        "build", "large", settings={"limits": {"reserveBytes": 0}}, program=with_small_disk(site, "work")
    )
    assert "needs about 8.0 MiB" in result.failure("DiskFull")
    assert site.downloads() == []


@pytest.mark.parametrize(
    ("package", "directory", "stage"),
    [("zeros", "work", "Installing"), ("hook", "work", "Installing"), ("hook", "out", "Packing")],
)
def test_disk_fills_up(site: Site, package: str, directory: str, stage: str) -> None:
    conda_package(site.main, "zeros-1-0", {"data": bytes(5 * 2**20)})
    add_script(site, 'head -c 5M /dev/urandom >"$PREFIX/data" 2>/dev/null')
    event = site.run(
        "build", package, settings={"limits": {"reserveBytes": 0}}, program=with_small_disk(site, directory)
    ).events[-1]
    assert (event["reason"], event["stage"], event["retryable"]) == ("DiskFull", stage, True), event


def test_missing_program(site: Site) -> None:
    result = site.run("build", "app", program=["env", f"PATH={site.root}", *BUILDER])
    assert "Install the package bubblewrap" in result.failure("SandboxUnavailable")
    assert result.events[-1]["retryable"]
