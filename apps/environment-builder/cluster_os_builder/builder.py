"""The order of the stages."""

import shutil
from collections.abc import Sequence
from pathlib import Path

from . import steps
from .events import Events
from .files import remove_tree, sha256_of, write_json, write_text
from .image import pack
from .limits import EXPANSION
from .link import link
from .lock import Lock, Package, Source, find, total_size
from .manifest import manifest
from .mirror import write_mirror
from .network import Network
from .request import Request
from .sandbox import Sandbox, find_bubblewrap, require_program
from .settings import Settings
from .solve_conda import solve_conda
from .solve_pip import Pip
from .solve_sources import SourceSolver
from .source_build import SourceBuilder
from .source_store import SourceStore
from .sources import Sources
from .store import Store
from .target import ENVIRONMENTS


class Builder:
    def __init__(self, settings: Settings, scratch: Path, downloads: Path, out: Path, events: Events) -> None:
        self._settings = settings
        self._scratch = scratch
        self._out = out
        self._events = events
        self._uploads = scratch / "uploads"
        self._network = Network(Sources(settings.mirrors, self._uploads), settings.timeout_seconds)
        self._store = Store(downloads, self._network)
        self._source_store = SourceStore(scratch, settings, self._network)
        self._unpacked = scratch / "unpacked"

    def lock(self, request: Request, earlier: Lock | None) -> Lock:
        self._take_credentials(request)
        self._name_uploads(request)
        lock = earlier or self._solve(request)
        write_text(self._out / "lock.txt", lock.explicit())
        write_json(self._out / "lock.json", lock.to_json())
        return lock

    def build(self, request: Request, earlier: Lock | None) -> Lock:
        find_bubblewrap()  # fails before the download
        mksquashfs = require_program("mksquashfs", "squashfs-tools")
        lock = self.lock(request, earlier)
        self._download(lock.downloads)
        sandbox = Sandbox(self._scratch / "tree", lock.prefix, self._scratch / "tmp")
        try:
            self._install(lock, sandbox)
        finally:
            # On a full disk, scripts fail without a message and compileall skips files.
            self._require_space(2**20)
        self._events.progress("Verifying", "Checking the imports")
        kernel = steps.verify_imports(sandbox, request, lock)
        self._events.progress("Packing", "Writing the image")
        image = self._out / "image.sqfs"
        pack(mksquashfs, sandbox.tree, image, self._settings.limits)
        write_json(
            self._out / "manifest.json",
            manifest(request, lock, sha256_of(image), image.stat().st_size, kernel),
        )
        return lock

    def mirror(self, requests: list[Request]) -> None:
        locks = []
        for request in requests:
            self._take_credentials(request)
            self._name_uploads(request)
            locks.append(self._solve(request))
            self._download(locks[-1].downloads, expansion=1)
        self._events.progress("Packing", "Indexing the mirror")
        write_mirror(locks, self._store, self._source_store, self._out)

    def _take_credentials(self, request: Request) -> None:
        pip = request.pip
        indexes = [self._settings.pip_index_url, pip.index_url, *pip.extra_index_urls, *pip.find_links]
        for url in [*request.channels, *indexes, *(wheel.url for wheel in pip.requirements if wheel.url)]:
            self._network.sources.take_credentials(url.removeprefix("git+"))

    def _name_uploads(self, request: Request) -> None:
        """pip reads a wheel's tags from the name of its file."""
        for name, path in request.uploads.items():
            named = self._uploads / name
            named.parent.mkdir(parents=True, exist_ok=True)
            named.unlink(missing_ok=True)
            named.symlink_to(path)

    def _solve(self, request: Request) -> Lock:
        self._events.progress("Solving", "Choosing the conda packages")
        self._require_space(0)
        conda = solve_conda(request, self._network, self._scratch / "indexes")
        python = find(conda, "python")
        pip = self._solve_pip(request, conda, python) if python and request.pip.requirements else []
        lock = Lock(conda, pip, request.variables, request.id)
        self._settings.limits.check_download(lock.downloads)
        return lock

    def _solve_pip(self, request: Request, conda: list[Package], python: Package) -> list[Package | Source]:
        self._download(conda)
        self._events.progress("Solving", "Choosing the pip packages")
        # The final prefix depends on the pip packages, so this tree is used only to choose them.
        work = self._scratch / "pip"
        sandbox = Sandbox(work / "tree", f"{ENVIRONMENTS}/solving", work / "tmp")
        link(conda, self._store, sandbox.tree, sandbox.prefix, self._unpacked)
        solver = SourceSolver(
            Pip(request.pip, python, sandbox.tree, work, self._settings, self._network),
            SourceBuilder(sandbox, work, self._store, self._source_store, request.variables),
            self._download,
            self._events,
        )
        packages = solver.solve(request.pip.requirements, request.pip.constraints)
        remove_tree(work)
        return packages

    def _download(self, packages: Sequence[Package | Source], expansion: int = EXPANSION) -> None:
        self._settings.limits.check_download(packages)
        missing = [one for one in packages if isinstance(one, Package) and not self._store.has(one)]
        self._require_space(total_size(missing) + expansion * total_size(packages))
        if missing:
            self._store.fetch(missing, self._events)
        for source in packages:
            if isinstance(source, Source):
                self._events.progress("Downloading", f"Fetching the source of {source.name}")
                self._source_store.fetch(source.origin)

    def _install(self, lock: Lock, sandbox: Sandbox) -> None:
        self._events.progress("Installing", "Installing the conda packages")
        link(lock.conda, self._store, sandbox.tree, lock.prefix, self._unpacked)
        remove_tree(self._unpacked)
        sandbox.tmp.mkdir()
        steps.run_post_link_scripts(sandbox, lock.conda)
        if lock.pip:
            self._install_pip(lock, sandbox)
        if find(lock.conda, "python"):
            self._events.progress("Installing", "Compiling the Python modules")
            steps.compile_bytecode(sandbox)
        steps.normalize_modes(sandbox)

    def _install_pip(self, lock: Lock, sandbox: Sandbox) -> None:
        builder = SourceBuilder(sandbox, self._scratch, self._store, self._source_store, lock.variables)
        wheels = {}
        for package in lock.pip:
            if isinstance(package, Source):
                self._events.progress("Installing", f"Building {package.name} {package.version} from source")
            wheels[package] = builder.wheel(package)
        self._events.progress("Installing", "Installing the pip packages")
        steps.install_wheels(sandbox, wheels, self._scratch / "wheels")
        remove_tree(self._scratch / "wheels")

    def _require_space(self, needed: int) -> None:
        work = self._scratch.parent
        self._settings.limits.check_space(needed, shutil.disk_usage(work).free, str(work))
