"""Brings the hub's database to the schema of the installed JupyterHub."""

import sqlite3
from contextlib import closing
from tempfile import TemporaryDirectory

from alembic import command
from alembic.config import Config
from jupyterhub.dbutil import write_alembic_ini


def migrate(database: sqlite3.Connection) -> None:
    """Migrates a copy, and writes it back in one transaction.

    JupyterHub commits a change of the schema before its version. After a power cut between the two,
    the migration would fail at every start.
    """
    if not _version(database):
        return
    with TemporaryDirectory() as directory, closing(sqlite3.connect(f"{directory}/copy")) as copy:
        database.backup(copy)
        # JupyterHub's own function for this needs the program alembic in PATH.
        write_alembic_ini(f"{directory}/ini", f"sqlite:///{directory}/copy")
        command.upgrade(Config(f"{directory}/ini"), "head")
        if _version(copy) != _version(database):
            copy.backup(database)


def _version(database: sqlite3.Connection) -> list[tuple[str]]:
    """Empty for a new database."""
    if not database.execute("SELECT 1 FROM sqlite_schema WHERE name = 'alembic_version'").fetchall():
        return []
    return database.execute("SELECT version_num FROM alembic_version").fetchall()
