"""After a node's rollback, the hub of the last release opens the database that this one has written."""

from jupyterhub import orm, scopes
from sqlalchemy import text


def test_the_schema_is_that_of_the_last_release(tmp_path):
    with orm.new_session_factory(f"sqlite:///{tmp_path}/hub.sqlite")() as session:
        assert session.scalar(text("SELECT version_num FROM alembic_version")) == "f460b0348206"


def test_tokens_cannot_get_a_scope_on_which_the_last_release_fails():
    assert "openid" not in scopes.scope_definitions
