"""Opens the hub's SQLite file with few round trips to shared storage, because each one blocks the hub."""

import sqlite3
from contextlib import suppress
from pathlib import Path
from urllib.parse import quote


def open_database(path: Path) -> sqlite3.Connection:
    """Locks the file once instead of for each query, and keeps the journal file between commits."""
    connection = sqlite3.connect(f"file:{quote(str(path))}?vfs=unix-excl", uri=True, check_same_thread=False)
    connection.execute("PRAGMA journal_mode=PERSIST")
    return connection


def keep_journal_open(connection: sqlite3.Connection) -> None:
    """Also shuts out this process's other connections.

    After an eviction, open files fail but new ones work. An old hub that opened the journal again
    could leave outdated pages in it, which its successor would copy into the database.
    """
    connection.execute("PRAGMA locking_mode=EXCLUSIVE")
    # The first write opens the journal. It fails if the file system is full.
    with suppress(sqlite3.OperationalError):
        connection.execute("PRAGMA user_version=0")
