"""Runs pip's resolver, which keeps the packages that conda has installed."""

import json
import os
import re
import signal
import socket
import subprocess
import sys
import tempfile
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

import pip
from pip._vendor.packaging.requirements import Requirement

from .document import Document
from .failure import BuildError
from .files import remove_tree
from .limits import format_size
from .lock import Package, Source
from .network import Network
from .request import PipSection, canonical_name
from .settings import Settings
from .sources import UPLOADS
from .store import download_failed
from .target import GLIBC_MINOR, MACHINE

# Returns the source package at a URL, and the text of its metadata.
Describe = Callable[[str], tuple[Source, str]]

PLATFORMS = [
    *(f"manylinux_2_{minor}_{MACHINE}" for minor in range(GLIBC_MINOR, 4, -1)),
    f"manylinux2014_{MACHINE}",
    f"linux_{MACHINE}",
]


@dataclass(frozen=True)
class Pip:
    section: PipSection
    python: Package
    tree: Path  # has the conda packages
    work: Path
    settings: Settings
    network: Network

    def solve(
        self, requirements: Sequence[Requirement], constraints: Sequence[Requirement], describe: Describe
    ) -> list[Package | Source]:
        """Returns the wheels, then the sources."""
        work = Path(tempfile.mkdtemp(dir=self.work))
        (work / "installed").mkdir()
        (work / "log").touch()  # pip may fail before it opens the log
        found = self.tree.glob("lib/python*/site-packages/*.*-info")
        for name, path in {path.name: path for path in found}.items():
            (work / "installed" / name).symlink_to(path)
        # Files, because a URL can contain credentials.
        for name, lines in (("requirements.txt", requirements), ("constraints.txt", constraints)):
            text = "".join(f"{line}\n" for line in lines)
            (work / name).write_text(text.replace(UPLOADS, self.network.sources.mirrored(UPLOADS)))
        sources = self._run(work, describe)
        report = Document("pip's report", json.loads((work / "report.json").read_bytes()))
        remove_tree(work)
        packages: list[Package | Source] = [
            replace(source, requested=item.get("requested", False))
            if (source := sources.get(item.child("download_info").get("url", "")))
            else _wheel(item, self.network, self.settings.limits.download_bytes)
            for item in report.children("install")
        ]
        return sorted(packages, key=lambda package: (isinstance(package, Source), package.name))

    def _run(self, work: Path, describe: Describe) -> dict[str, Source]:
        """Returns the sources that pip queried, by the key that its report has in place of their URL."""
        sources: dict[str, Source] = {}
        ours, theirs = socket.socketpair()
        with ours, ours.makefile("rw") as channel, self._start(work, theirs) as process:
            try:
                for line in channel:
                    key = f"source:{len(sources)}"
                    sources[key], metadata = describe(self.network.sources.as_upload(json.loads(line)))
                    print(json.dumps([key, metadata]), file=channel, flush=True)
            except BaseException:
                process.kill()
                raise
        if process.returncode == -signal.SIGALRM:
            raise BuildError("Unsolvable", "pip found no solution in an hour. Pin more versions.")
        if process.returncode != 0:
            output, log = ((work / name).read_text(errors="replace") for name in ("output", "log"))
            raise _explain(output, log, self.settings.limits.download_bytes)
        return sources

    def _start(self, work: Path, channel: socket.socket) -> subprocess.Popen[bytes]:
        script, libraries = Path(__file__).with_name("pip_resolver.py"), Path(pip.__file__).parent.parent
        command = [
            *(sys.executable, "-I", "-S", "-B", script, libraries, work / "installed", self.python.version),
            self.settings.limits.download_bytes,
            *_arguments(self.section, self.python, self.settings),
        ]
        with channel, (work / "output").open("wb") as output:
            return subprocess.Popen(
                list(map(str, command)),
                cwd=work,
                env=_environment(self.section, self.settings, work),
                stdin=channel.fileno(),
                stdout=output,
                stderr=output,
            )


def _arguments(section: PipSection, python: Package, settings: Settings) -> list[str]:
    version = re.findall(r"\d+", python.version)[:3]
    # conda-forge ends the build string of free-threaded Python with its ABI, such as cp313t.
    abis = re.findall(r"cp\d+t$", python.build)
    return [
        *("install", "--dry-run", "--report=report.json", "--requirement=requirements.txt", "--log=log"),
        *("--constraint=constraints.txt", "--no-cache-dir", "--no-input", "--disable-pip-version-check"),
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
    errors = output[max(output.find("ERROR:"), 0) :].strip()
    if "File too large" in output:
        return BuildError(
            "TooLarge", f"A wheel is above the download limit of {format_size(limit)}. Remove it."
        )
    if "DO NOT MATCH THE HASHES" in output:
        return BuildError(
            "ChecksumMismatch", f"A wheel has a wrong checksum. Try again, or use another index.\n{errors}"
        )
    # pip treats an index that fails like one that lacks the package. Only its log distinguishes them.
    failed = re.search(r"Could not fetch URL \S+ (?!40[34]).*|HTTP error \d+ while getting.*", log)
    if failed:
        return BuildError(
            "ChannelUnreachable",
            "The pip index cannot be read. Check the cluster's pip index and proxy settings.\n"
            f"{failed[0].removesuffix(' - skipping')}",
        )
    misnamed = "".join(re.findall(r"Discarding .*has inconsistent name.*\n", log)[:1])
    return BuildError("Unsolvable", f"{misnamed}{errors}\nCheck the names and versions of the pip packages.")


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
        url=network.sources.as_upload(url),
        sha256=download.child("archive_info").child("hashes").get("sha256", ""),
        size=size,
    )
