import gzip
import hashlib
import json
import os
import subprocess
from collections.abc import Sequence
from pathlib import Path

import pytest
from harness import Site
from packages import conda_package, index, metadata, publish, python_packages, tar, wheel, zipped

from cluster_os_builder.document import Document
from cluster_os_builder.lock import parse_lock

BACKEND = """
import zipfile
def build_wheel(directory, *_):
    name = open("METADATA").read().split()[3]
    with zipfile.ZipFile(f"{directory}/{name}-1.0-py3-none-any.whl", "w") as wheel:
        wheel.write("module.py", f"{name}.py")
        wheel.write("METADATA", f"{name}-1.0.dist-info/METADATA")
        wheel.writestr(f"{name}-1.0.dist-info/WHEEL", "Wheel-Version: 1.0\\nRoot-Is-Purelib: true\\n")
        wheel.writestr(f"{name}-1.0.dist-info/RECORD", "")
    return f"{name}-1.0-py3-none-any.whl"
"""


@pytest.fixture(autouse=True)
def python(site: Site) -> None:
    python_packages(site.main)
    info = {"METADATA": metadata("tool"), "RECORD": "tool-1.0.dist-info/METADATA,,"}
    files = {f"site-packages/tool-1.0.dist-info/{name}": text for name, text in info.items()}
    conda_package(site.main, "tool-1.0-0", files)
    index(site.main)


def project(
    name: str, requires: Sequence[str] = (), tools: Sequence[str] = (), code: str = ""
) -> dict[str, str]:
    """The files of a package in the directory `name`. `code` runs before each hook of its backend."""
    system = f"requires = {json.dumps(tools)}\nbuild-backend = 'backend'\nbackend-path = ['.']"
    return {
        f"{name}/pyproject.toml": f"[build-system]\n{system}",
        f"{name}/backend.py": BACKEND + code,
        f"{name}/METADATA": metadata(name, requires) + "Provides-Extra: more\n",
        f"{name}/module.py": "",
    }


def release(site: Site, name: str, files: dict[str, str]) -> Path:
    return publish(site.simple / name / f"{name}-1.0.tar.gz", gzip.compress(tar(files)))


def commit(site: Site, files: dict[str, str]) -> str:
    """Adds to the repository /repo/.git, and moves its branch `stable`."""
    for name, text in files.items():
        (site.root / "repo" / name).parent.mkdir(parents=True, exist_ok=True)
        (site.root / "repo" / name).write_text(text)
    script = """git init -q; git add .; git -c user.name=Ada -c user.email=ada@example.org commit -qm change
        git branch -f stable; git update-server-info; git rev-parse HEAD"""
    environment = {"PATH": os.environ["PATH"]}
    output = subprocess.check_output(["sh", "-ec", script], cwd=site.root / "repo", env=environment)
    return output.decode().strip()


def test_sources_are_pinned_and_their_code_runs_only_in_the_sandbox(site: Site) -> None:
    # Outside the sandbox, this leaves a file and a request, even if its result is ignored.
    trace = site.directory / "trace"
    probe = f"""
import contextlib, socket
with contextlib.suppress(OSError): open("{trace}", "w").close()
with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", {site.server_port})) as server:
    server.sendall(b"GET /trace HTTP/1.0\\r\\n\\r\\n")
    server.recv(1)
with open("module.py", "a") as module: module.write(f"# {{socket.if_nameindex()}}")
"""
    (site.root / "zipball").write_bytes(zipped(project("archived", ["indexed"], code=probe)))
    indexed = release(site, "indexed", project("indexed", code=probe))
    release(site, "helper", project("helper", code=probe))
    dynamic = """
def get_requires_for_build_wheel(_): return ["helper"]
def build_wheel(*arguments, build=build_wheel):
    import helper
    return build(*arguments)
"""
    requires = [f'archived @ {site.url}/zipball ; extra == "more"']
    head = commit(site, project("tool", requires, code=probe + dynamic))
    pip = {"requirements": [f"git+{site.url}/repo/.git@stable#subdirectory=tool&extras=more"]}

    # conda has the same version of tool.
    result = site.run("build", "tool", pip=pip)
    lock = result.document("lock")
    assert (lock["version"], list(result.versions("sources"))) == (2, ["archived", "indexed", "tool"])
    assert lock["sources"][1]["sha256"] == hashlib.sha256(indexed.read_bytes()).hexdigest()
    assert lock["sources"][2]["commit"] == head
    assert lock["sources"][2]["buildRequirements"]["sources"][0]["name"] == "helper"
    modules = {path.stem: path.read_text() for path in result.unpack().glob("lib/*/site-packages/*.py")}
    assert set(modules) == {"archived", "indexed", "tool"}
    assert all("'lo'" in text for text in modules.values())
    assert not trace.exists() and "GET /trace" not in site.requests
    subprocess.run(["python3", "-c", probe], cwd=site.directory, check=True)
    assert trace.exists() and "GET /trace" in site.requests

    commit(site, {"tool/module.py": "changed = True"})
    again = site.run("build", "tool", pip=pip, lock=result, name="again")
    assert again.document("manifest") == result.document("manifest")
    indexed.write_text("replaced")
    assert indexed.name in site.run("build", pip=pip, lock=result, name="again").failure("ChecksumMismatch")


def test_local_files(site: Site) -> None:
    files = {
        "mine.tar.gz": gzip.compress(tar(project("mine", ["small"]))),
        "small-1.0-py3-none-any.whl": wheel(site.directory, "small").read_bytes(),
    }
    uploads = [{"sha256": hashlib.sha256(data).hexdigest(), "fileName": name} for name, data in files.items()]
    (site.directory / "run/uploads").mkdir(parents=True)
    for upload in uploads:
        (site.directory / "run/uploads" / upload["sha256"]).write_bytes(files[upload["fileName"]])
    urls = [f"upload:///{upload['sha256']}/{upload['fileName']}" for upload in uploads]
    pip = {"requirements": [*urls, f'{site.url}/absent.zip ; sys_platform == "win32"']}
    result = site.run("build", pip=pip, uploads=uploads, imports=["mine", "small"])
    assert [result.document("lock")[key][0]["url"] for key in ("sources", "pip")] == urls
    packages = result.document("manifest")["packages"]
    assert [package["name"] for package in packages if package["requested"]] == ["mine", "small"]


def test_mirror_has_sources_and_build_requirements_and_a_wheel_wins_over_a_newer_source(site: Site) -> None:
    release(site, "indexed", project("indexed", tools=["helper"], code="import helper"))
    page = wheel(site.simple, "helper").with_name("index.html")
    page.write_text(page.read_text() + '<a href="helper-2.0.tar.gz">newer</a>')
    (site.simple / "indexed/index.html").unlink()
    (site.simple / "indexed/indexed-2.0.tar.gz").touch()
    out = site.run("mirror", pip={"requirements": ["indexed"], "constraints": ["indexed<2"]}).out
    assert "indexed-1.0.tar.gz#sha256=" in (out / "simple/indexed/index.html").read_text()
    assert (out / "simple/helper/helper-1.0-py3-none-any.whl").exists()


@pytest.mark.parametrize(
    ("line", "reason", "words"),
    [
        ("git+URL/repo/.git@v9", "Unsolvable", "no branch, tag or commit v9"),
        ("git+URL/repo/.git@--all", "InvalidRequest", "not a branch"),
        ("git+URL/typo.git", "Unsolvable", "not a public repository"),
        ("git+URL/repo/.git", "Unsolvable", "#subdirectory="),
        ("git+URL/repo/.git#subdirectory=failing", "InstallFailed", "No module named 'torch'"),
        ("git+URL/repo/.git#subdirectory=linking", "InstallFailed", "did not write the file"),
        ("URL/repo/", "Unsolvable", "write git+"),
        ("hg+URL/repo", "Unsolvable", "cannot be fetched"),
    ],
)
def test_bad_source(site: Site, line: str, reason: str, words: str) -> None:
    (site.directory / "METADATA").write_text(metadata("outside"))
    link = f"""
def prepare_metadata_for_build_wheel(directory, _):
    __import__("os").symlink("{site.directory}", directory + "/info")
    return "info"
"""
    commit(site, project("failing", code="import torch") | project("linking", code=link))
    url = site.require_login()
    result = site.run("lock", channels=[f"{url}/main"], pip={"requirements": [line.replace("URL", url)]})
    assert words in result.failure(reason)
    assert not result.reveals("s3cret")


def test_released_lock_keeps_its_id_and_form() -> None:
    package = {"name": "a", "version": "1", "build": "", "url": "file:///c/a", "sha256": "0" * 64, "size": 1}
    header = {"version": 1, "id": "affb128b5b74769d", "platform": "linux-64", "downloadBytes": 2}
    lock = {**header, "conda": [package], "pip": [package]}
    assert parse_lock(Document("lock", lock), {}).to_json() == lock
