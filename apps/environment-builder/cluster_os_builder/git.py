"""Checks out a repository. Without a configuration, git has no hooks or filters that could run its code."""

import os
import re
import subprocess
from pathlib import Path

from .failure import BuildError
from .limits import format_size
from .sandbox import require_program
from .settings import Settings
from .sources import Sources

TIMEOUT_SECONDS = 3600
# A server may send nothing while it packs a large repository.
STALL_FACTOR = 4


def check_out(url: str, ref: str, directory: Path, settings: Settings, sources: Sources) -> str:
    """Returns the commit of `ref`. The history stays, because packages take their version from its tags."""
    if not re.fullmatch(r"\w[^\s:*~^]*", ref):
        raise BuildError("InvalidRequest", f"{ref!r} after {url} is not a branch, tag or commit. Correct it.")
    limit = settings.limits.download_bytes
    program = [require_program("prlimit", "util-linux"), f"--fsize={limit}", require_program("git", "git")]
    environment = _environment(url, directory, settings, sources)

    def git(*arguments: str) -> str:
        return subprocess.run(
            [*program, *arguments],
            cwd=directory,
            env=environment,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            errors="replace",
            timeout=TIMEOUT_SECONDS,
            check=True,
        ).stdout.strip()

    def commit_of(name: str) -> str:
        return git("rev-list", "--max-count=1", "--ignore-missing", name, "--")

    directory.mkdir()
    try:
        git("clone", "--quiet", "--no-checkout", "--template=", "--filter=blob:none", "--", url, ".")
        commit = commit_of(ref) or commit_of(f"origin/{ref}")
        if not commit:
            # A clone lacks the commits of pull requests and deleted branches.
            git("fetch", "--quiet", "origin", ref)
            commit = commit_of("FETCH_HEAD")
        git("checkout", "--quiet", "--detach", commit)
        if (directory / ".gitmodules").exists():
            git("submodule", "--quiet", "update", "--init", "--recursive")
        return commit
    except subprocess.CalledProcessError as error:
        raise _explain(url, ref, error.stderr.strip(), limit) from error
    except subprocess.TimeoutExpired as error:
        raise _explain(url, ref, "git did not finish in an hour.", limit) from error


def _environment(url: str, directory: Path, settings: Settings, sources: Sources) -> dict[str, str]:
    inherited = re.compile("PATH|TMPDIR|GIT_SSL_CA.*|.*_proxy", re.IGNORECASE)
    authorization = sources.headers(url).get("Authorization")
    return {
        **{name: value for name, value in os.environ.items() if inherited.fullmatch(name)},
        "HOME": str(directory.parent),
        "GIT_CONFIG_NOSYSTEM": "1",
        "GIT_ALLOW_PROTOCOL": "http:https",
        "GIT_TERMINAL_PROMPT": "0",
        "GIT_HTTP_LOW_SPEED_LIMIT": "1",
        "GIT_HTTP_LOW_SPEED_TIME": str(STALL_FACTOR * settings.timeout_seconds),
        "GIT_CONFIG_COUNT": "1" if authorization else "0",
        "GIT_CONFIG_KEY_0": f"http.{url}.extraHeader",
        "GIT_CONFIG_VALUE_0": f"Authorization: {authorization}",
    }


def _explain(url: str, ref: str, words: str, limit: int) -> BuildError:
    if re.search("find remote ref|not our ref|unadvertised object|Cannot obtain needed object", words):
        return BuildError(
            "Unsolvable", f"{url} has no branch, tag or commit {ref}. Correct the part after @.\n{words}"
        )
    if re.search("could not read Username|repository .* not found|transport .* not allowed", words):
        return BuildError(
            "Unsolvable",
            f"{url} or one of its submodules is not a public repository on an HTTP server. Correct the URL, "
            f"or clone it yourself and name its directory instead.\n{words}",
        )
    return BuildError(
        "DownloadFailed",
        f"Cannot clone {url}. Check the network and the cluster's proxy, and that the repository is below "
        f"the download limit of {format_size(limit)}.\n{words}",
    )
