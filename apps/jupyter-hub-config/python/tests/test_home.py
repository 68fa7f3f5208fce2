import errno
import os
import resource
import subprocess
import sys

import pytest

from cluster_os_hub.home import (
    SETTINGS,
    CannotStart,
    await_home,
    link_folders,
    restore_access,
    unusable_settings,
)
from cluster_os_hub.launcher import terminal_command


@pytest.mark.parametrize("number", [errno.EDQUOT, errno.ENOSPC])
def test_a_full_home(tmp_path, monkeypatch, number):
    def fail(file):
        raise OSError(number, os.strerror(number))

    monkeypatch.setattr(os, "fsync", fail)
    assert "is full" in unusable_settings(tmp_path)["IPYTHONDIR"]
    assert list(tmp_path.iterdir()) == []


def test_a_home_on_a_full_ceph(tmp_path, monkeypatch):
    def fail(**options):
        raise OSError(errno.EACCES, os.strerror(errno.EACCES))

    monkeypatch.setattr("tempfile.NamedTemporaryFile", fail)
    assert "shared storage is full" in unusable_settings(tmp_path)["IPYTHONDIR"]


def test_a_home_that_takes_only_part_of_a_write(tmp_path):
    limits = resource.getrlimit(resource.RLIMIT_FSIZE)
    resource.setrlimit(resource.RLIMIT_FSIZE, (4096, limits[1]))
    try:
        assert unusable_settings(tmp_path).keys() == SETTINGS.keys()
    finally:
        resource.setrlimit(resource.RLIMIT_FSIZE, limits)


def test_a_missing_home(tmp_path):
    with pytest.raises(CannotStart, match="is missing"):
        await_home(tmp_path / "absent", 0)


def test_only_the_owner_regains_access(tmp_path):
    tmp_path.chmod(0o050)
    assert "mode 050" in restore_access(tmp_path)[0]
    assert (tmp_path.stat().st_mode & 0o777, restore_access(tmp_path)) == (0o750, [])


def test_links_replace_no_file(tmp_path):
    home, shared = tmp_path / "home", tmp_path / "shared"
    for directory in (home / "shared", shared / "lab"):
        directory.mkdir(parents=True)
    for _ in range(2):
        link_folders(home, shared, [shared / "lab"])
    found = {path.name: path.resolve() for path in home.iterdir()}
    assert found == {"shared": home / "shared", "cluster-shared": shared, "project-lab": shared / "lab"}


def test_a_terminal_outlives_a_profile_that_exits(tmp_path):
    (tmp_path / ".profile").write_text("exit")
    command = terminal_command(in_job=True, is_safe=False, timeout_scale=100)
    output = subprocess.check_output(command, input="echo $((6 * 7))", env={"HOME": tmp_path}, text=True)
    assert "~/.profile" in output and output.endswith("42\n")


HANG = """
import os, signal
from cluster_os_hub.safe_mode import FAILURE, retry_in_safe_mode
with retry_in_safe_mode(os.environ, 0.01, []):
    print(os.environ.get(FAILURE) or signal.pause())
"""


def test_a_start_that_hangs_is_repeated(tmp_path):
    assert b"took more than" in subprocess.check_output([sys.executable, "-c", HANG], env={"HOME": tmp_path})


def test_a_user_gets_into_a_broken_home_and_tidies_up(hub):
    browser, home = hub.user("untidy"), hub.homes / "untidy"
    kept = hub.directory / "kept/file"
    for directory in (home / ".jupyter", kept):
        directory.mkdir(parents=True)
    (home / ".jupyter/jupyter_server_config.py").write_text("raise SystemExit('<b>{{6*7}}')")
    os.mkfifo(home / ".jupyter/slurm-server.log")
    (home / ".local").touch()
    (home / ".ipynb_checkpoints").touch()
    (home / ".ipython").symlink_to(".ipython")
    (home / "link").symlink_to(kept.parent)
    (home / ".profile").write_text("sleep infinity")

    assert "ready" in browser.start("slurm")
    page = browser.open("/user/untidy/lab").text
    assert "jupyter_server_config.py, line 1: SystemExit: &lt;b&gt;{{6*7}}" in page
    assert "~/.local is not a directory" in page
    assert browser.run_in_terminal("pwd") == str(home)
    headers = {"X-XSRFToken": browser.cookies.get("_xsrf", path="/user/untidy/")}
    for name in (".jupyter", ".local", ".ipython", "link"):
        assert browser.delete(f"{hub.url}/user/untidy/api/contents/{name}", headers=headers).ok
        assert not os.path.lexists(home / name)
    assert kept.exists()
    hub.stop("untidy")
