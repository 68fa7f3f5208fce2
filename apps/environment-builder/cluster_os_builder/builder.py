"""The order of the stages."""

import shutil
from pathlib import Path

from . import steps
from .events import Events
from .files import remove_tree, sha256_of, write_json, write_text
from .image import pack
from .limits import EXPANSION
from .link import link
from .lock import Lock, Package, find, total_size
from .manifest import manifest
from .mirror import write_mirror
from .network import Network
from .request import Request
from .sandbox import Sandbox, find_bubblewrap, require_program
from .settings import Settings
from .solve_conda import solve_conda
from .solve_pip import solve_pip
from .sources import Sources
from .store import Store
from .target import ENVIRONMENTS


class Builder:
    def __init__(self, settings: Settings, scratch: Path, downloads: Path, out: Path, events: Events) -> None:
        self._settings = settings
        self._scratch = scratch
        self._out = out
        self._events = events
        self._network = Network(Sources(settings.mirrors), settings.timeout_seconds)
        self._store = Store(downloads, self._network)
        self._unpacked = scratch / "unpacked"

    def lock(self, request: Request, earlier: Lock | None) -> Lock:
        self._take_credentials(request)
        lock = earlier or self._solve(request)
        write_text(self._out / "lock.txt", lock.explicit())
        write_json(self._out / "lock.json", lock.to_json())
        return lock

    def build(self, request: Request, earlier: Lock | None) -> Lock:
        bubblewrap, mksquashfs = find_bubblewrap(), require_program("mksquashfs", "squashfs-tools")
        lock = self.lock(request, earlier)
        self._download(lock.packages)
        sandbox = Sandbox(bubblewrap, self._scratch / "tree", lock.prefix, self._scratch / "tmp")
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
            locks.append(self._solve(request))
            self._download(locks[-1].packages, expansion=1)
        self._events.progress("Packing", "Indexing the mirror")
        write_mirror(locks, self._store, self._out)

    def _take_credentials(self, request: Request) -> None:
        pip = request.pip
        indexes = [self._settings.pip_index_url, pip.index_url, *pip.extra_index_urls, *pip.find_links]
        for url in [*request.channels, *indexes, *(wheel.url for wheel in pip.requirements if wheel.url)]:
            self._network.sources.take_credentials(url)

    def _solve(self, request: Request) -> Lock:
        self._events.progress("Solving", "Choosing the conda packages")
        self._require_space(0)
        conda = solve_conda(request, self._network, self._scratch / "indexes")
        python = find(conda, "python")
        wheels = []
        if python and request.pip.requirements:
            self._download(conda)
            self._events.progress("Solving", "Choosing the pip packages")
            # The prefix depends on the wheels, so this tree only shows pip what is installed.
            work = self._scratch / "pip"
            link(conda, self._store, work / "tree", ENVIRONMENTS, self._unpacked)
            wheels = solve_pip(
                request.pip, python, work / "tree", work / "run", self._settings, self._network
            )
            remove_tree(work)
        self._settings.limits.check_download(conda + wheels)
        return Lock(conda, wheels, request.variables)

    def _download(self, packages: list[Package], expansion: int = EXPANSION) -> None:
        self._settings.limits.check_download(packages)
        missing = [package for package in packages if not self._store.has(package)]
        self._require_space(total_size(missing) + expansion * total_size(packages))
        if missing:
            self._store.fetch(missing, self._events)

    def _install(self, lock: Lock, sandbox: Sandbox) -> None:
        self._events.progress("Installing", "Installing the conda packages")
        link(lock.conda, self._store, sandbox.tree, lock.prefix, self._unpacked)
        remove_tree(self._unpacked)
        steps.stage_wheels(sandbox, lock.pip, self._store)
        steps.run_post_link_scripts(sandbox, lock.conda)
        if lock.pip:
            self._events.progress("Installing", "Installing the pip packages")
            steps.install_wheels(sandbox, lock.pip)
        if find(lock.conda, "python"):
            self._events.progress("Installing", "Compiling the Python modules")
            steps.compile_bytecode(sandbox)
        steps.normalize_modes(sandbox)

    def _require_space(self, needed: int) -> None:
        work = self._scratch.parent
        self._settings.limits.check_space(needed, shutil.disk_usage(work).free, str(work))
