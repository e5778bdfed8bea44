"""The installation on a node, with real files and a real journal."""

import json
import os
import socket
import subprocess
from functools import partial

import pytest

from hadoctor.facts.serialize import dump
from hadoctor.facts.wire import decode, encode
from hadoctor.repair.apply.key_relay import relay_key
from hadoctor.repair.apply.sessions import ask_node
from hadoctor.repair.on_node import agent as node_agent
from hadoctor.repair.on_node import system_log
from hadoctor.repair.on_node.agent import RepairRunner
from hadoctor.repair.on_node.disk import digest
from hadoctor.repair.on_node.install import FileOrigin, Fingerprint, InstallOrder
from hadoctor.repair.on_node.journal import EntryState, Journal
from hadoctor.repair.on_node.rollback import undo
from hadoctor.repair.on_node.sealed_key import PRIME, seal
from hadoctor.repair.on_node.store import Store
from hadoctor.repair.work.refusal import RefusedError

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


class TappedAgent:
    """The agent of this process, with a record of all that goes in and out."""

    def __init__(self):
        self.traffic = []

    def ask(self, call, *arguments, limit):
        answer = node_agent.QUESTIONS[call](*decode(encode(arguments)))
        self.traffic.append((arguments, answer))
        return decode(encode(answer))


def test_a_key_arrives_without_being_seen(file, node):
    key = b"secret" * 40
    file.write_bytes(key)
    tap = TappedAgent()
    ask = partial(ask_node, tap, "n1")
    relay_key(ask, ask, str(file), digest(key))
    copy = file.with_name("copy")
    wanted = Fingerprint(len(key), digest(key))
    node.install(dump(InstallOrder("", str(copy), None, wanted, FileOrigin("n1", ""), 0o400)), None)
    assert copy.read_bytes() == key
    assert "secret" not in repr(tap.traffic)
    with pytest.raises(RefusedError, match="not the one that was compared"):
        relay_key(ask, ask, str(file), digest(b"another key"))
    node.finish()


@pytest.mark.parametrize("number", [0, 1, PRIME - 1], ids=["0", "1", "-1"])
def test_no_key_is_sealed_with_a_secret_that_everybody_knows(number):
    with pytest.raises(RefusedError):
        seal(b"key", number.to_bytes(256, "big"))


@pytest.mark.real
def test_the_prime_is_that_of_openssl():
    command = "openssl genpkey -genparam -algorithm DH -pkeyopt group:ffdhe2048 | openssl asn1parse"
    assert f":{PRIME:X}\n" in subprocess.check_output(["sh", "-c", command], text=True)


@pytest.fixture
def log(monkeypatch):
    address = f"\0hadoctor-test-{os.getpid()}"
    monkeypatch.setattr(system_log, "LOG_SOCKET", address)
    monkeypatch.setenv("SUDO_USER", "admin")
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM | socket.SOCK_NONBLOCK) as server:
        server.bind(address)
        yield server


def test_each_change_leaves_one_line(file, journal, node, log):
    node.install(order(file), NEW)
    failed = node.decide("wrong").entry
    node.install(order(file), NEW)
    kept = node.decide("").entry
    node.undo(kept)
    for identity, result in ((failed, "rolled back"), (kept, "done"), (kept, "undone")):
        fields = f'id="{identity}" result="{result}" user="admin" title="install"'
        if identity == failed:
            fields += ' why="wrong"'
        assert log.recv(999).decode() == f"<29>hadoctor[{os.getpid()}]: {fields}\n"
    with pytest.raises(BlockingIOError):
        log.recv(999)


@pytest.mark.parametrize(
    ("end", "expected"),
    [(lambda node: node.end_drill("passed"), "passed"), (lambda _: None, "aborted")],
    ids=["hadoctor gives the result", "hadoctor is gone"],
)
def test_the_line_of_a_drill_has_its_result(file, journal, log, end, expected):
    node = RepairRunner(journal)
    node.lock(for_drill=True)
    node.install(order(file), NEW)
    identity = node.decide("over").entry
    end(node)
    node.finish()
    released = f'id="{identity}" result="rolled back" user="admin" title="install" why="over"'
    assert log.recv(999).decode().endswith(f': {released} drill="{expected}"\n')
    with pytest.raises(BlockingIOError):
        log.recv(999)


def test_a_name_stays_text_and_a_secret_stays_out():
    title = 'start x" user="other\nsshd: \x1b[2J'
    line = system_log.change_line("1", title, "done", "admin")
    assert line.isprintable()
    assert json.loads(line.partition(" title=")[2]) == title
    assert "Zq81x" not in system_log.change_line("1", "set password=Zq81x", "done", "admin")


def test_a_masked_comment_stays_as_the_node_has_it(file, node, tmp_path, monkeypatch):
    real, masked = b"# password: KeePass\n", b"# password: *******\n"
    file.write_bytes(real + OLD)
    store = Store(str(tmp_path / "store"))
    monkeypatch.setattr(node_agent, "_store", store)
    run = "20270101T000000Z-all-0000"
    node_agent.holds(str(file), [masked + OLD])
    node_agent.stage_edit(run, 1, str(file), masked + OLD, masked + NEW)
    assert store.staged(run, 1) == real + NEW
    size = Fingerprint(len(real + OLD), "")
    copy = InstallOrder("", str(file), size, size, FileOrigin("n1", ""), 0o644)
    node.install(dump(copy), masked + NEW, masked + OLD)
    assert file.read_bytes() == real + NEW
    node.finish()


def test_a_masked_setting_is_never_written(file):
    file.write_bytes(b"key: abcdef\n")
    with pytest.raises(RefusedError, match="secret"):
        node_agent.holds(str(file), [b"key: ******\n"])
