"""Generates small conda channels and pip indexes."""

import asyncio
import bz2
import hashlib
import io
import json
import subprocess
import tarfile
import zipfile
from collections.abc import Mapping, Sequence
from functools import cache
from importlib.util import cache_from_source
from pathlib import Path

import pip
from rattler.index import index_fs

Files = Mapping[str, str | bytes]
PLACEHOLDER = "/build/" + "placeholder_" * 20
HOST_PYTHON = "/usr/bin/python3"
PYTHON_VERSION = subprocess.check_output([HOST_PYTHON, "--version"], text=True).split()[1]


def encoded(files: Files) -> dict[str, bytes]:
    return {path: data.encode() if isinstance(data, str) else data for path, data in files.items()}


def tar(files: Files) -> bytes:
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w") as archive:
        for path, data in encoded(files).items():
            entry = tarfile.TarInfo(path)
            entry.size, entry.mode = len(data), 0o755 if path.startswith("bin/") else 0o600
            archive.addfile(entry, io.BytesIO(data))
    return buffer.getvalue()


def zipped(files: Files) -> bytes:
    buffer = io.BytesIO()
    with zipfile.ZipFile(buffer, "w") as archive:
        for path, data in files.items():
            archive.writestr(path, data)
    return buffer.getvalue()


def conda_package(
    channel: Path,
    stem: str,
    files: Files | None = None,
    depends: Sequence[str] = (),
    extension: str = "conda",
    entry_points: Sequence[str] = (),
    platform: str = "linux-64",
) -> Path:
    """`stem` is NAME-VERSION-BUILD. Files in site-packages/ make it a noarch package."""
    name, version, build = stem.rsplit("-", 2)
    content = encoded(files or {f"share/{name}": stem})
    noarch = any(path.startswith("site-packages/") for path in content)
    subdir = "noarch" if noarch else platform
    record = {"name": name, "version": version, "build": build, "build_number": 3, "depends": depends}
    paths = [
        {
            "_path": path,
            "path_type": "hardlink",
            "sha256": hashlib.sha256(data).hexdigest(),
            "size_in_bytes": len(data),
        }
        | ({"prefix_placeholder": PLACEHOLDER, "file_mode": "text"} if PLACEHOLDER.encode() in data else {})
        for path, data in content.items()
    ]
    documents: dict[str, object] = {
        "index": {**record, "subdir": subdir, **({"noarch": "python"} if noarch else {})},
        "paths": {"paths_version": 1, "paths": paths},
    }
    if noarch:
        documents["link"] = {
            "noarch": {"type": "python", "entry_points": entry_points},
            "package_metadata_version": 1,
        }
    info = {f"info/{key}.json": json.dumps(document) for key, document in documents.items()}
    path = channel / subdir / f"{stem}.{extension}"
    path.parent.mkdir(parents=True, exist_ok=True)
    if extension == "conda":
        parts = {
            f"{kind}-{stem}.tar.zst": subprocess.check_output(["zstd"], input=tar(part))
            for kind, part in (("info", encoded(info)), ("pkg", content))
        }
        path.write_bytes(zipped({"metadata.json": '{"conda_pkg_format_version": 2}', **parts}))
    else:
        path.write_bytes(bz2.compress(tar({**info, **content})))
    return path


def python_packages(channel: Path, version: str = PYTHON_VERSION) -> None:
    """A virtual environment of the system's Python, and pip as an archive, which needs no compilation."""
    launcher = f'#!/bin/bash\nexec -a {PLACEHOLDER}/bin/python {HOST_PYTHON} "$@"\n'
    files = {"bin/python": launcher, f"bin/python{version.rpartition('.')[0]}": launcher}
    conda_package(
        channel,
        f"python-{version}-0",
        {**files, "pyvenv.cfg": "home = /usr/bin\ninclude-system-site-packages = false\n"},
    )
    conda_package(
        channel,
        "pip-1-0",
        {"site-packages/pip.zip": pip_archive(), "site-packages/pip.pth": "pip.zip"},
        ["python"],
    )


@cache
def pip_archive() -> bytes:
    root = Path(pip.__file__).parent.parent
    files = {path: path.read_bytes() for path in root.glob("pip/**/*") if path.suffix in (".py", ".pem")}
    for path in list(files):
        if (compiled := Path(cache_from_source(path))).exists():
            # Marked as unchecked (PEP 552), the bytecode saves seconds at each start.
            data = compiled.read_bytes()
            files[path.with_suffix(".pyc")] = data[:4] + b"\1" + data[5:]
    return zipped({str(path.relative_to(root)): data for path, data in files.items()})


def index(channel: Path) -> None:
    (channel / "noarch").mkdir(exist_ok=True)
    asyncio.run(index_fs(channel, write_shards=False, write_zst=False, force=True))


def metadata(name: str, requires: Sequence[str] = ()) -> str:
    return f"Metadata-Version: 2.1\nName: {name}\nVersion: 1.0\n" + "".join(
        f"Requires-Dist: {line}\n" for line in requires
    )


def wheel(simple: Path, name: str, requires: Sequence[str] = (), tag: str = "py3-none-any") -> Path:
    info = f"{name}-1.0.dist-info"
    files = {
        f"{name}.py": "def main(): pass\n",
        f"{info}/METADATA": metadata(name, requires),
        f"{info}/WHEEL": f"Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: {tag}\n",
        f"{info}/entry_points.txt": f"[console_scripts]\n{name} = {name}:main\n",
        f"{info}/RECORD": "",
    }
    return publish(simple / name / f"{name}-1.0-{tag}.whl", zipped(files))


def publish(path: Path, data: bytes) -> Path:
    path.parent.mkdir(parents=True)
    path.write_bytes(data)
    link = f'<a href="{path.name}#sha256={hashlib.sha256(data).hexdigest()}">{path.name}</a>'
    path.with_name("index.html").write_text(link)
    return path
