import fcntl
import subprocess
import sys
import time
from contextlib import ExitStack

import psutil
import pytest
from harness import eventually

from cluster_os_hub.database import keep_journal_open, open_database
from cluster_os_hub.own_pod import is_current_pod

HUB = """
import fcntl, sys
from pathlib import Path
from cluster_os_hub import lock
path, client, is_successor = sys.argv[1:]
lock._client_of = lambda _: client.encode()
lock.CHECK_SECONDS = 0.05
lock.hold_lock(Path(path), lambda: is_successor == "True", 0.02)
print("holding", flush=True)
input()
def evicted(*_):
    raise OSError(5, "Input/output error")
fcntl.flock = evicted
input()
"""


@pytest.fixture
def start(tmp_path):
    with ExitStack() as stack:

        def launch(client, is_successor=True):
            command = [sys.executable, "-c", HUB, tmp_path / "hub.lock", client, str(is_successor)]
            pipes = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.PIPE)
            process = stack.enter_context(subprocess.Popen(command, text=True, bufsize=1, **pipes))
            stack.callback(process.kill)
            return process

        yield launch


def test_a_successor_names_the_holder_until_that_exits_for_its_lost_lock(start, tmp_path):
    request = tmp_path / "hub.lock.evict"
    old = start("client41")
    assert old.stdout.readline() == "holding\n"
    new = start("client7")
    first = eventually(lambda: request.exists() and request.read_text())
    assert first.startswith("client41 ")
    eventually(lambda: request.read_text() != first)

    old.stdin.write("\n")
    assert old.wait(60) == 1
    assert new.stdout.readline() == "holding\n"
    assert not request.exists()
    assert (tmp_path / "hub.lock.holder").read_text().startswith("client7\n")


def test_no_request_from_a_replaced_hub_or_the_holders_own_node(start, tmp_path):
    assert start("client41").stdout.readline() == "holding\n"
    for waiting in (start("client7", is_successor=False), start("client41")):
        assert "Waiting" in waiting.stderr.readline()
    time.sleep(1)
    assert not (tmp_path / "hub.lock.evict").exists()


def test_no_request_names_a_former_holder(start, tmp_path):
    (tmp_path / "hub.lock.holder").write_text("client41\n")
    with (tmp_path / "hub.lock").open("w") as earlier_release:
        fcntl.flock(earlier_release, fcntl.LOCK_EX)
        assert "Waiting" in start("client7").stderr.readline()
        time.sleep(1)
    assert not (tmp_path / "hub.lock.evict").exists()


def test_a_hub_without_the_api_is_no_successor(monkeypatch):
    monkeypatch.delenv("KUBERNETES_SERVICE_HOST", raising=False)
    assert not is_current_pod("jupyterhub")


def test_the_database_never_opens_its_journal_again(tmp_path):
    path, journal = tmp_path / "hub.sqlite", tmp_path / "hub.sqlite-journal"
    for table in ("created", "reopened"):
        connection = open_database(path)
        keep_journal_open(connection)
        assert str(journal) in [file.path for file in psutil.Process().open_files()]
        journal.unlink()
        connection.execute(f"CREATE TABLE {table} (id)")
        assert not journal.exists()
        connection.close()
