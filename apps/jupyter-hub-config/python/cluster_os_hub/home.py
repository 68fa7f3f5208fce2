"""Prepares a user's home for the server. Nothing that the user can do to it prevents a start."""

import errno
import grp
import os
import shutil
import stat
import sys
import tempfile
import time
from contextlib import suppress
from pathlib import Path

#: Where Jupyter and IPython keep settings, by the variable that moves each directory.
SETTINGS = {
    "JUPYTER_CONFIG_DIR": ".jupyter",
    "JUPYTER_DATA_DIR": ".local/share/jupyter",
    "IPYTHONDIR": ".ipython",
}
ALL_ACCESS = os.R_OK | os.W_OK | os.X_OK


class CannotStart(Exception):
    """The message is meant for the user."""


def await_home(home: Path, seconds: float) -> None:
    deadline = time.monotonic() + seconds
    while not (os.access(home, ALL_ACCESS) or (home.is_dir() and home.stat().st_uid == os.getuid())):
        if time.monotonic() >= deadline:
            raise CannotStart(f"Your home directory {home} is missing or not yours. Ask an administrator.")
        time.sleep(0.5)


def restore_access(home: Path) -> list[str]:
    """Gives the owner full access to the home itself, and returns a notice if that was necessary."""
    mode = stat.S_IMODE(home.stat().st_mode)
    if mode & stat.S_IRWXU == stat.S_IRWXU:
        return []
    home.chmod(mode | stat.S_IRWXU)
    return [f"Your home directory had mode {mode:03o}, which locked you out. Your access is restored."]


def unusable_settings(home: Path) -> dict[str, str]:
    """Returns a notice for each variable of SETTINGS whose directory cannot be used."""
    if problem := _write_problem(home):
        return dict.fromkeys(SETTINGS, f"{problem} Settings are temporary until you restart the server.")
    return {
        variable: f"{problem} Its settings are temporary until you restart the server."
        for variable, directory in SETTINGS.items()
        if (problem := _directory_problem(home, Path(directory)))
    }


def _write_problem(home: Path) -> str | None:
    try:
        with tempfile.NamedTemporaryFile(dir=home, prefix=".jupyter-check-") as file:
            file.write(bytes(65536))
            file.flush()
            os.fsync(file.fileno())
    except OSError as error:
        if error.errno in (errno.EDQUOT, errno.ENOSPC):
            return (
                f"Your home directory {home} is full, so nothing can be saved. "
                "Delete files, or ask an administrator for more space."
            )
        if error.errno == errno.EACCES and os.access(home, ALL_ACCESS):
            # A full Ceph rejects new files with this error.
            return (
                f"Nothing can be saved in {home}, probably because shared storage is full. "
                "Delete files, or ask an administrator."
            )
        return f"Nothing can be saved in {home}: {error.strerror}. Ask an administrator."
    return None


def _directory_problem(home: Path, directory: Path) -> str | None:
    for part in (*reversed(directory.parents[:-1]), directory):
        if not os.path.lexists(home / part):
            break
        if not os.path.isdir(home / part):
            return f"~/{part} is not a directory. Rename or delete it."
        if not os.access(home / part, ALL_ACCESS):
            return f"You lack permissions for ~/{part}. Rename it, or run `chmod u+rwx ~/{part}`."
    return None


def add_examples(home: Path) -> None:
    """Only on the first start, so that a user can delete them."""
    done = home / ".jupyter/examples-added"
    with suppress(OSError):
        if not done.exists():
            done.parent.mkdir(mode=0o700, exist_ok=True)
            done.touch()
            shutil.copytree(
                Path(sys.prefix, "share/examples"), home / "examples", copy_function=shutil.copyfile
            )


def project_folders(shared: Path, gids: list[int]) -> list[Path]:
    """A folder that a user created under a group's name does not count."""
    folders = []
    for gid in gids:
        with suppress(KeyError, OSError):
            folder = shared / grp.getgrgid(gid).gr_name
            found = folder.lstat()
            if stat.S_ISDIR(found.st_mode) and (found.st_uid, found.st_gid) == (0, gid):
                folders.append(folder)
    return folders


def link_folders(home: Path, shared: Path, projects: list[Path]) -> None:
    """With links, the file browser's paths also work in kernels and terminals. No file is replaced."""
    links = {"shared": shared} | {f"project-{folder.name}": folder for folder in projects}
    for name, target in links.items():
        for link in (home / name, home / f"cluster-{name}"):
            with suppress(OSError):
                if not os.path.lexists(link) and target.is_dir():
                    link.symlink_to(target)
                if link.readlink() == target:
                    break
