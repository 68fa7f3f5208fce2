import asyncio
import errno
import os
from pathlib import Path

import pytest
from nbformat.v4 import new_code_cell, new_notebook
from tornado.web import HTTPError

from cluster_os_hub.contents import Contents


@pytest.fixture
def contents(tmp_path, tmp_path_factory, monkeypatch):
    monkeypatch.setenv("JUPYTER_DATA_DIR", str(tmp_path_factory.mktemp("data")))
    return Contents(root_dir=str(tmp_path))


@pytest.fixture
def stored(monkeypatch):
    """What each file or directory contained at its last fsync."""
    flushed = {}
    fsync = os.fsync

    def record(file):
        fsync(file)
        path = Path(f"/proc/self/fd/{file}").readlink()
        flushed[path] = sorted(os.listdir(path)) if path.is_dir() else path.read_text()

    monkeypatch.setattr(os, "fsync", record)
    return flushed


def save(contents, path, text, **fields):
    asyncio.run(contents.save({"type": "file", "format": "text", "content": text, **fields}, path))


def test_a_notebook_and_its_first_checkpoint(contents, stored, tmp_path):
    notebook = new_notebook(cells=[new_code_cell("6 * 7")])
    asyncio.run(contents.save({"type": "notebook", "content": notebook}, "/a.ipynb"))
    assert "6 * 7" in stored[tmp_path / "a.ipynb"]
    assert "6 * 7" in stored[tmp_path / ".ipynb_checkpoints/a-checkpoint.ipynb"]
    assert "a.ipynb" in stored[tmp_path]


def test_an_upload_in_chunks(contents, stored, tmp_path):
    for chunk, text in ((1, "a"), (2, "b"), (-1, "c")):
        save(contents, "data", text, chunk=chunk)
    assert stored == {tmp_path / "data": "abc", tmp_path: ["data"]}


def test_the_previous_version_is_stored_before_it_is_overwritten(contents, stored, tmp_path):
    save(contents, "data", "old")
    with contents.atomic_writing(str(tmp_path / "data")):
        assert stored[tmp_path / ".~data"] == "old"
        assert ".~data" in stored[tmp_path]


def test_a_save_through_a_link(contents, stored, tmp_path):
    (tmp_path / "project").mkdir()
    (tmp_path / "link").symlink_to("project/data")
    save(contents, "link", "text")
    assert stored[tmp_path / "project"] == ["data"]


def test_a_renamed_file_in_a_copied_directory(contents, stored, tmp_path):
    asyncio.run(contents.save({"type": "directory"}, "project"))
    assert stored[tmp_path] == ["project"]
    save(contents, "untitled", "text")
    asyncio.run(contents.rename_file("untitled", "project/data"))
    assert stored[tmp_path / "project"] == ["data"]
    copy = asyncio.run(contents.copy("project", ""))["name"]
    assert stored[tmp_path / copy / "data"] == "text"
    assert copy in stored[tmp_path]


def test_a_move_to_another_mount(contents, stored, tmp_path, monkeypatch):
    def fail(old, new):
        raise OSError(errno.EXDEV, os.strerror(errno.EXDEV))

    save(contents, "old", "text")
    monkeypatch.setattr(os, "rename", fail)
    asyncio.run(contents.rename_file("old", "new"))
    assert stored[tmp_path / "new"] == "text"


def test_a_failed_flush_fails_the_upload(contents, monkeypatch):
    def fail(file):
        raise OSError(errno.EIO, os.strerror(errno.EIO))

    save(contents, "100%s", "a", chunk=1)
    monkeypatch.setattr(os, "fsync", fail)
    with pytest.raises(HTTPError, match="Cannot store 100%s: Input/output error"):
        save(contents, "100%s", "b", chunk=-1)
