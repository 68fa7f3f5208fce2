"""Runs the builder's pip as if it were an environment's: LIBRARIES INSTALLED PYTHON_VERSION MAX_BYTES ARG...

Resolving needs the network, so the environment's own Python must not run, nor any package's code.
Standard input is a socket, on which the builder responds to the URL of a source package with its metadata.
This script replaces some internals of the pinned pip, which test_pip.py and test_sources.py cover.
"""

import importlib
import json
import resource
import signal
import socket
import sys
from typing import Any, NoReturn

TIMEOUT_SECONDS = 3600


def python_markers(version: str) -> dict[str, str]:
    short = ".".join(version.split(".")[:2])
    return {"python_version": short, "python_full_version": version, "implementation_version": version}


def main(libraries: str, installed: str, version: str, max_bytes: str, *arguments: str) -> int:
    signal.alarm(TIMEOUT_SECONDS)
    # pip downloads whole wheels from an index that does not serve their metadata.
    resource.setrlimit(resource.RLIMIT_FSIZE, (int(max_bytes), int(max_bytes)))
    # pip takes everything on sys.path as installed, which must not include the builder's libraries.
    sys.path.append(libraries)
    importlib.import_module("pip")
    sys.path[-1] = installed

    from pip._internal.cli.main import main as pip
    from pip._internal.operations import prepare
    from pip._vendor.packaging import markers

    # --python-version selects wheels, but does not apply to environment markers.
    environment: Any = {**markers.default_environment(), **python_markers(version)}
    markers.default_environment = environment.copy
    allow_sources()
    delegate_sources()

    # If a later pip takes another path to a source package, it must fail and not run that code.
    unpack = prepare.unpack_url
    prepare.unpack_url = lambda link, *args, **options: (
        unpack(link, *args, **options) if link.is_wheel and not link.is_vcs else reject(link)
    )
    importlib.import_module("pip._internal.distributions").__dict__["SourceDistribution"] = reject
    return int(pip(list(arguments)))


def allow_sources() -> None:
    from pip._internal.cli import cmdoptions
    from pip._internal.index.package_finder import CandidateEvaluator
    from pip._internal.resolution.resolvelib.factory import Factory

    applicable = CandidateEvaluator.get_applicable_candidates

    def prefer_wheels(evaluator: Any, candidates: Any) -> Any:
        """With --prefer-binary, a conflict would make pip try every old source release."""
        found = applicable(evaluator, candidates)
        wheels = [candidate for candidate in found if candidate.link.is_wheel]
        return wheels if any(not wheel.link.is_yanked for wheel in wheels) else found

    CandidateEvaluator.get_applicable_candidates = prefer_wheels
    # pip rejects sources for another Python, because it would get their metadata from this one.
    cmdoptions.check_dist_restriction = lambda *_, **__: None
    # pip would skip a fork that has the same version as the conda package.
    Factory.get_dist_to_uninstall = lambda *_: None


def delegate_sources() -> None:
    from pip._internal.metadata import get_metadata_distribution
    from pip._internal.models.link import Link
    from pip._internal.operations import prepare

    builder = socket.socket(fileno=0).makefile("rw")
    prepare_wheel = prepare.RequirementPreparer.prepare_linked_requirement

    def prepare_any(preparer: Any, requirement: Any, **options: Any) -> Any:
        if requirement.link.is_wheel and not requirement.link.is_vcs:
            return prepare_wheel(preparer, requirement, **options)
        remaining = signal.alarm(0)
        print(json.dumps(requirement.link.url), file=builder, flush=True)
        key, metadata = json.loads(builder.readline())
        signal.alarm(remaining)
        distribution = get_metadata_distribution(metadata.encode(), key, requirement.name)
        prepare.check_pypi_direct_references(distribution, requirement.link)
        requirement.set_dist(distribution)
        requirement.download_info = prepare.direct_url_from_link(Link(key))
        return distribution

    prepare.RequirementPreparer.prepare_linked_requirement = prepare_any


def reject(source: object) -> NoReturn:
    sys.exit(f"ERROR: {source} is not a wheel")


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
