import sqlite3
from contextlib import closing

import pytest
from alembic import command
from alembic.config import Config
from jupyterhub import dbutil, orm

from cluster_os_hub import migration
from cluster_os_hub.database import open_database

#: The schema of JupyterHub 6.1, which Cluster-OS 0.2.0 has.
RELEASED = "f460b0348206"


@pytest.fixture
def released(tmp_path):
    path = tmp_path / "jupyterhub.sqlite"
    with orm.new_session_factory(f"sqlite:///{path}")() as session:
        session.add(orm.User(name="ada", cookie_id="cookie"))
        session.commit()
    dbutil.write_alembic_ini(tmp_path / "ini", f"sqlite:///{path}")
    command.downgrade(Config(tmp_path / "ini"), RELEASED)
    return path


def migrate(path):
    with closing(open_database(path)) as database:
        migration.migrate(database)


def expect_usable(path):
    with orm.new_session_factory(f"sqlite:///{path}")() as session:
        assert orm.User.find(session, "ada").cookie_id == "cookie"
        assert session.query(orm.OAuthCode).all() == []


def test_a_released_database_opens_with_its_users_and_is_written_once(released):
    with pytest.raises(orm.DatabaseSchemaMismatch):
        expect_usable(released)
    migrate(released)
    expect_usable(released)
    migrated = released.read_bytes()
    migrate(released)
    assert released.read_bytes() == migrated


def test_an_interrupted_migration_changes_nothing_and_can_be_repeated(released, monkeypatch):
    def interrupt(config, _):
        url = config.get_main_option("sqlalchemy.url")
        with closing(sqlite3.connect(url.removeprefix("sqlite:///"))) as database:
            database.execute("ALTER TABLE oauth_codes ADD COLUMN nonce")
        raise KeyboardInterrupt

    before = released.read_bytes()
    with monkeypatch.context() as patch, pytest.raises(KeyboardInterrupt):
        patch.setattr(command, "upgrade", interrupt)
        migrate(released)
    assert released.read_bytes() == before
    migrate(released)
    expect_usable(released)
