"""Files on a node: each step can be repeated, and the old file comes back exactly."""

from __future__ import annotations

from pathlib import Path

import pytest

from hadoctor.repair.on_node.store import Store
from hadoctor.repair.work.refusal import RefusedError

ID = "20260101T000000Z-all-00ff"


@pytest.fixture
def store(tmp_path: Path) -> Store:
    made = Store(str(tmp_path / "base"))
    made.stage(ID, 1, b"new")
    return made


@pytest.mark.parametrize(("mode", "then"), [(0o644, 0o664), (0o400, 0o400)])
def test_there_and_back(store: Store, tmp_path: Path, mode: int, then: int) -> None:
    file = tmp_path / "file"
    file.write_bytes(b"old")
    file.chmod(0o664)
    before = file.stat()
    for _ in range(2):
        store.put(ID, 1, str(file), mode)
        assert (file.read_bytes(), file.stat().st_mode & 0o777) == (b"new", then)
    for _ in range(2):
        store.put_back(ID, 1, str(file))
        assert file.read_bytes() == b"old"
        assert (file.stat().st_mode, file.stat().st_mtime) == (before.st_mode, before.st_mtime)
    assert {one.name for one in tmp_path.iterdir()} == {"base", "file"}


def test_a_new_file_is_removed(store: Store, tmp_path: Path) -> None:
    store.put(ID, 1, str(tmp_path / "file"), 0o400)
    store.put_back(ID, 1, str(tmp_path / "file"))
    assert not (tmp_path / "file").exists()


def test_a_node_that_never_got_the_file_keeps_its_own(store: Store, tmp_path: Path) -> None:
    (tmp_path / "file").write_bytes(b"old")
    store.put_back(ID, 1, str(tmp_path / "file"))
    assert (tmp_path / "file").read_bytes() == b"old"


def test_a_later_change_is_kept(store: Store, tmp_path: Path) -> None:
    file = tmp_path / "file"
    store.put(ID, 1, str(file), 0o644)
    file.write_bytes(b"edited")
    with pytest.raises(RefusedError, match="changed since"):
        store.put_back(ID, 1, str(file))
    with pytest.raises(RefusedError, match="changed since"):
        store.put(ID, 1, str(file), 0o644)
    assert file.read_bytes() == b"edited"


def test_records(store: Store) -> None:
    assert store.records() == {}
    store.save(ID, b"one")
    assert store.records() == {ID: b"one"}
    with pytest.raises(RefusedError, match="invalid ID"):
        store.save("..", b"")


def test_an_installed_key_has_no_second_copy(store: Store, tmp_path: Path) -> None:
    store.put(ID, 1, str(tmp_path / "key"), 0o400)
    files = (path for path in tmp_path.rglob("*") if path.is_file())
    assert [path.name for path in files if path.read_bytes() == b"new"] == ["key"]
