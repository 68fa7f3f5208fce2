"""Calls a source package's build backend (PEP 517), always in the sandbox."""

import json
import shutil
import tempfile
import tomllib
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, replace
from pathlib import Path

from pip._vendor import pyproject_hooks

from .document import Document
from .failure import BuildError
from .files import remove_tree
from .lock import Origin, Package, Source
from .sandbox import ACTIVATE, Sandbox
from .source_store import EARLIEST_TIME, SourceStore
from .store import Store

HOOK_RUNNER = Path(pyproject_hooks.__file__).parent / "_in_process/_in_process.py"

INSTALL = """rm -rf /tmp/requires
"$PREFIX/bin/python" -m pip install --quiet --no-index --no-deps --no-compile --no-cache-dir \
  --disable-pip-version-check --target /tmp/requires "$@"
"""

CALL = f"""hook_directory=$1 hook_name=$2 hook_input=$3
{ACTIVATE}
set -e
export PYTHONPATH=/tmp/requires PATH=/tmp/requires/bin:$PATH
mkdir -p /tmp/hook
printf %s "$hook_input" >/tmp/hook/input.json
cd "$hook_directory"
exec "$PREFIX/bin/python" /inputs/hook.py "$hook_name" /tmp/hook
"""


class Project:
    """A source in /tmp/source of its own sandbox. The builder writes nothing there once its code has run."""

    def __init__(self, origin: Origin, sandbox: Sandbox, inputs: Path, variables: dict[str, str]) -> None:
        self._url = origin.url
        self._sandbox = replace(sandbox, inputs=inputs)
        self._inputs = inputs
        self._directory = Path(f"source/{origin.subdirectory}")
        shutil.copyfile(HOOK_RUNNER, inputs / "hook.py")
        self._system = self._read_build_system()
        backend_path = [f"/tmp/{self._directory / path}" for path in self._system.strings("backend-path")]
        self._variables = {
            "SOURCE_DATE_EPOCH": str(EARLIEST_TIME),
            **({} if self._can_have_version(origin) else {"SETUPTOOLS_SCM_PRETEND_VERSION": "0.0.0"}),
            **variables,
            "_PYPROJECT_HOOKS_BACKEND_PATH_JSON": json.dumps(backend_path),
            "_PYPROJECT_HOOKS_BUILD_BACKEND": self._system.get(
                "build-backend", "setuptools.build_meta:__legacy__"
            ),
        }

    def declared_requirements(self) -> list[str]:
        if self._system.get("build-backend", ""):
            return self._system.strings("requires")
        # Many older projects import pkg_resources, which newer versions of setuptools lack.
        setup = self._find(f"{self._directory}/setup.py")
        limit = ",<81" if setup and b"pkg_resources" in setup.read_bytes() else ""
        return [*self._system.strings("requires"), f"setuptools>=40.8{limit}"]

    def computed_requirements(self) -> list[str]:
        return self._call("get_requires_for_build_wheel").strings("return_val")

    def install(self, wheels: Sequence[Path]) -> None:
        """Replaces the build requirements, which come before the conda packages on Python's path."""
        for wheel in wheels:
            shutil.copyfile(wheel, self._inputs / wheel.name)
        if wheels:
            self._sandbox.run(
                INSTALL,
                *(f"/inputs/{wheel.name}" for wheel in wheels),
                writable=False,
                reason="InstallFailed",
                message=f"pip cannot install the build requirements of {self._url}. Take them from conda.",
            )

    def metadata(self) -> str:
        result = self._call(
            "prepare_metadata_for_build_wheel", metadata_directory="/tmp/hook", _allow_fallback=True
        )
        return self._output(f"{result.get('return_val', '')}/METADATA").read_text(errors="replace")

    def wheel(self) -> Path:
        return self._output(self._call("build_wheel", wheel_directory="/tmp/hook").get("return_val", ""))

    def _read_build_system(self) -> Document:
        path = self._find(f"{self._directory}/pyproject.toml")
        if not path and not self._find(f"{self._directory}/setup.py"):
            raise BuildError(
                "Unsolvable",
                f"{self._url} has no pyproject.toml or setup.py. "
                "If the package is in a subdirectory, end the URL with #subdirectory=PATH.",
            )
        try:
            fields = tomllib.loads(path.read_text()) if path else {}
        except ValueError as error:
            raise self._broken(f"its pyproject.toml is not valid: {error}") from error
        return Document(f"The pyproject.toml of {self._url}", fields).child("build-system")

    def _can_have_version(self, origin: Origin) -> bool:
        """setuptools-scm needs the history, or a file that a release or `git archive` has filled in."""
        archival = self._find("source/.git_archival.txt")
        is_filled = archival and b"$Format" not in archival.read_bytes()
        return bool(origin.commit or is_filled or self._find("source/PKG-INFO"))

    def _call(self, hook: str, **arguments: object) -> Document:
        self._sandbox.run(
            CALL,
            *(f"/tmp/{self._directory}", hook, json.dumps({"kwargs": {"config_settings": {}, **arguments}})),
            variables=self._variables,
            writable=False,
            reason="InstallFailed",
            message=f"{self._url} cannot be built from source. The build has no network, and sees only its "
            "build requirements and the conda packages. Add what it lacks to the conda dependencies, "
            "or choose versions of the package and of Python for which there is a wheel.",
        )
        result = Document.read(self._output("output.json"))
        if result.get("no_backend", False):
            why = result.get("traceback", "") or result.get("backend_error", "")
            raise self._broken(f"its build backend cannot be imported.\n{why}")
        return result

    def _find(self, name: str) -> Path | None:
        """Only a regular file of the sandbox: outside it, a link would lead to the builder's own files."""
        path = self._sandbox.tmp / name
        return path if path.is_file() and path.resolve().is_relative_to(self._sandbox.tmp.resolve()) else None

    def _output(self, name: str) -> Path:
        if path := self._find(f"hook/{name}"):
            return path
        raise self._broken(f"its build backend did not write the file {name}.")

    def _broken(self, why: str) -> BuildError:
        return BuildError("InstallFailed", f"{self._url} cannot be built: {why}\nChoose another version.")


@dataclass(frozen=True)
class SourceBuilder:
    sandbox: Sandbox  # Each project gets its tree read-only, and a new /tmp.
    work: Path
    store: Store
    sources: SourceStore
    variables: dict[str, str]

    @contextmanager
    def open(self, origin: Origin) -> Iterator[Project]:
        tmp, inputs = self._new_directory(), self._new_directory()
        self.sources.unpack(origin, tmp / "source")
        yield Project(origin, replace(self.sandbox, tmp=tmp), inputs, self.variables)
        remove_tree(tmp)
        remove_tree(inputs)

    def wheel(self, package: Package | Source) -> Path:
        """The wheels among the package and its build requirements must be in the store."""
        if isinstance(package, Package):
            return self.store.path(package)
        with self.open(package.origin) as project:
            project.install([self.wheel(requirement) for requirement in package.build_requirements])
            wheel = project.wheel()
            return shutil.copyfile(wheel, self._new_directory() / wheel.name)

    def _new_directory(self) -> Path:
        return Path(tempfile.mkdtemp(dir=self.work))
