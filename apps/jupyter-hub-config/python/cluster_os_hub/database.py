"""Opens the hub's SQLite file with few round trips to shared storage, because each one blocks the hub."""

import sqlite3
from pathlib import Path
from urllib.parse import quote


def open_database(path: Path) -> sqlite3.Connection:
    """Locks the file once instead of for each query, and keeps the journal file between commits."""
    connection = sqlite3.connect(f"file:{quote(str(path))}?vfs=unix-excl", uri=True, check_same_thread=False)
    connection.execute("PRAGMA journal_mode=PERSIST")
    return connection
