"""Chooses the wheels of a pip section, leaving alone what conda has installed."""

import json
import os
import re
import subprocess
import sys
from pathlib import Path

import pip

from .document import Document
from .failure import BuildError
from .limits import format_size
from .lock import Package
from .network import Network
from .request import PipSection, canonical_name
from .settings import Settings
from .store import download_failed
from .target import GLIBC_MINOR

TIMEOUT_SECONDS = 3600
PLATFORMS = [
    *(f"manylinux_2_{minor}_x86_64" for minor in range(GLIBC_MINOR, 4, -1)),
    "manylinux2014_x86_64",
    "linux_x86_64",
]


def solve_pip(
    section: PipSection, python: Package, tree: Path, work: Path, settings: Settings, network: Network
) -> list[Package]:
    """`tree` has the conda packages, and `work` is a new directory."""
    installed = work / "installed"
    installed.mkdir(parents=True)
    for name, path in {path.name: path for path in tree.glob("lib/python*/site-packages/*.*-info")}.items():
        (installed / name).symlink_to(path)
    # A file, because a wheel's URL can contain credentials.
    (work / "requirements.txt").write_text("".join(f"{line}\n" for line in section.requirements))
    limit = settings.limits.download_bytes
    script, libraries = Path(__file__).with_name("pip_resolver.py"), Path(pip.__file__).parent.parent
    command = [sys.executable, "-I", "-S", "-B", script, libraries, installed, python.version, limit]
    try:
        result = subprocess.run(
            [*map(str, command), *_arguments(section, python, settings)],
            cwd=work,
            env=_environment(section, settings, work),
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            errors="replace",
            timeout=TIMEOUT_SECONDS,
        )
    except subprocess.TimeoutExpired as error:
        raise BuildError("Unsolvable", "pip found no solution in an hour. Pin more versions.") from error
    if result.returncode != 0:
        raise _explain(result.stdout, (work / "log").read_text(errors="replace"), limit)
    report = Document("pip's report", json.loads((work / "report.json").read_bytes()))
    return sorted(
        (_wheel(item, network, limit) for item in report.children("install")), key=lambda wheel: wheel.name
    )


def _arguments(section: PipSection, python: Package, settings: Settings) -> list[str]:
    version = re.findall(r"\d+", python.version)[:3]
    # conda-forge ends the build string of free-threaded Python with its ABI, such as cp313t.
    abis = re.findall(r"cp\d+t$", python.build)
    return [
        *("install", "--dry-run", "--report=report.json", "--requirement=requirements.txt", "--log=log"),
        *("--only-binary=:all:", "--no-cache-dir", "--no-input", "--disable-pip-version-check"),
        *("--progress-bar=off", "--retries=2", f"--timeout={settings.timeout_seconds}"),
        f"--python-version={'.'.join(version)}",
        *(f"--abi={abi}" for abi in abis),
        *(f"--platform={platform}" for platform in PLATFORMS),
        *(["--pre"] if section.pre else []),
    ]


def _environment(section: PipSection, settings: Settings, work: Path) -> dict[str, str]:
    return {
        **{name: value for name, value in os.environ.items() if not name.startswith("PIP_")},
        "PIP_CONFIG_FILE": os.devnull,
        # pip ignores empty values.
        "PIP_INDEX_URL": section.index_url or settings.pip_index_url,
        "PIP_EXTRA_INDEX_URL": " ".join(section.extra_index_urls),
        "PIP_FIND_LINKS": " ".join(section.find_links),
        "TMPDIR": str(work),
    }


def _explain(output: str, log: str, limit: int) -> BuildError:
    words = output[max(output.find("ERROR:"), 0) :].strip()
    if "File too large" in output:
        return BuildError(
            "TooLarge", f"A wheel is above the download limit of {format_size(limit)}. Remove it."
        )
    if "DO NOT MATCH THE HASHES" in output:
        return BuildError(
            "ChecksumMismatch", f"A wheel has a wrong checksum. Try again, or use another index.\n{words}"
        )
    # pip treats an index that fails like one that lacks the package. Only its log tells them apart.
    failed = re.search(r"Could not fetch URL \S+ (?!40[34]).*|HTTP error \d+ while getting.*", log)
    if failed:
        return BuildError(
            "ChannelUnreachable",
            "The pip index cannot be read. Check the cluster's pip index and proxy settings.\n"
            f"{failed[0].removesuffix(' - skipping')}",
        )
    return BuildError(
        "Unsolvable",
        f"{words}\nCheck the names and versions in the pip section. Only wheels are installed: "
        "if a package has none for this Python, take it from a conda channel.",
    )


def _wheel(item: Document, network: Network, limit: int) -> Package:
    metadata, download = item.child("metadata"), item.child("download_info")
    url = network.sources.take_credentials(download.get("url", ""))
    try:
        size = network.size(url, limit)
    except OSError as error:
        raise download_failed(url, error) from error
    return Package(
        name=canonical_name(metadata.get("name", "")),
        version=metadata.get("version", ""),
        build="",
        url=url,
        sha256=download.child("archive_info").child("hashes").get("sha256", ""),
        size=size,
    )
