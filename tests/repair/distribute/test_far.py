"""The installation on a node, with real files and a real journal."""

import pytest

from hadoctor.facts.serialize import dump
from hadoctor.repair.on_node.agent import RepairRunner
from hadoctor.repair.on_node.disk import digest
from hadoctor.repair.on_node.install import FileOrigin, Fingerprint, InstallOrder
from hadoctor.repair.on_node.journal import EntryState, Journal
from hadoctor.repair.on_node.rollback import undo

OLD, NEW = b"old\n", b"new\n"


@pytest.fixture
def file(tmp_path):
    path = tmp_path / "file"
    path.write_bytes(OLD)
    path.chmod(0o644)
    return path


@pytest.fixture
def journal(tmp_path):
    return Journal(str(tmp_path / "journal"))


@pytest.fixture
def node(journal):
    agent = RepairRunner(journal)
    assert agent.lock() == []
    return agent


def order(path, mode=0o644):
    before, after = (Fingerprint(len(data), digest(data)) for data in (OLD, NEW))
    return dump(
        InstallOrder("install", str(path), before, after, FileOrigin("n1", str(path)), mode)
    )


@pytest.mark.parametrize("mode", [0o644, 0o400])
def test_kept_and_undone(file, journal, node, mode):
    assert node.install(order(file, mode), NEW).status.value == "waiting"
    result = node.decide("")
    node.finish()
    assert (result.status.value, file.read_bytes()) == ("kept", NEW)
    assert file.stat().st_mode & 0o777 == mode
    assert undo(journal, journal.get(result.entry)).state is EntryState.UNDONE
    assert (file.read_bytes(), file.stat().st_mode & 0o777) == (OLD, 0o644)


@pytest.mark.parametrize("end", [RepairRunner.finish, lambda node: node.decide("wrong")])
def test_rolled_back_without_confirmation(file, journal, node, end):
    node.install(order(file), NEW)
    assert file.read_bytes() == NEW
    end(node)
    assert file.read_bytes() == OLD
    assert [one.state for one in journal.entries()] == [EntryState.UNDONE]


def test_a_rollback_keeps_what_somebody_else_has_written(file, journal, node):
    node.install(order(file), NEW)
    file.write_bytes(b"edited")
    assert node.decide("wrong").status.value == "stuck"
    assert file.read_bytes() == b"edited"


@pytest.mark.parametrize(("there", "sent"), [(b"odd\n", NEW), (OLD, b"odd\n")])
def test_only_the_files_that_were_compared(file, journal, node, there, sent):
    file.write_bytes(there)
    assert node.install(order(file), sent).status.value == "unchanged"
    assert (file.read_bytes(), journal.entries()) == (there, [])


def test_a_link_is_not_followed(file, journal, node):
    link = file.with_name("link")
    link.symlink_to(file)
    assert "symbolic link" in node.install(order(link), NEW).why
    assert file.read_bytes() == OLD
