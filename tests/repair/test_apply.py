"""A repair is applied completely or not at all, and can be undone byte by byte."""

from __future__ import annotations

import errno
import os
import random
import signal
import time
from collections.abc import Callable
from pathlib import Path

import pytest

from hadoctor.collect.probe.world import CommandResult
from hadoctor.collect.remote.agent_source import standalone_script
from hadoctor.facts import Unknown
from hadoctor.repair.on_node import rollback
from hadoctor.repair.on_node.apply import apply
from hadoctor.repair.on_node.journal import EntryState, Journal
from hadoctor.repair.on_node.rollback import recover, undo, undo_or_stuck
from hadoctor.repair.on_node.rollback_timer import TIMER_MODULE
from hadoctor.repair.on_node.signals import StoppedError
from hadoctor.repair.work.refusal import RefusedError
from hadoctor.repair.work.step import (
    NO_EVENT,
    Access,
    Repair,
    Run,
    SetAccess,
    WriteFile,
)
from tests.generated import rounds
from tests.repair.tables import table

from .conftest import CONF, GROUP, USER
from .tree import Seen, seen

MOMENTS = rounds(60)

TIMER = standalone_script(TIMER_MODULE)


def fine() -> str:
    return ""


def test_done_and_undone(journal: Journal, files: Path, repair: Repair) -> None:
    before = seen(files)
    done = apply(journal, repair, fine)
    assert done.kept
    assert done.entry is not None
    after = seen(files)
    assert set(after) == {"conf", "new", "key", "log"}
    assert after["conf"][2:5] == before["conf"][2:5]
    assert (after["key"][2], after["log"][2], after["new"][2]) == (0o400, 0o750, 0o600)
    assert undo(journal, done.entry, "test").state is EntryState.UNDONE
    assert seen(files) == before
    assert [entry.state for entry in journal.entries()] == [EntryState.UNDONE]


def test_what_does_not_help_is_taken_back(journal: Journal, files: Path, repair: Repair) -> None:
    before = seen(files)
    done = apply(journal, repair, lambda: "still found: X")
    assert done.entry is not None
    assert done.entry.state is EntryState.UNDONE
    assert (done.kept, done.why) == (False, "still found: X")
    assert seen(files) == before


@table("members_before, answer, is_kept", {
    "it has joined": (1, CommandResult(0, "Nodes:   2\n", ""), True),
    "it is still alone": (1, CommandResult(2, "Nodes:   1\n", ""), False),
    "corosync hangs": (1, Unknown("timed out"), True),
    "corosync is down": (1, CommandResult(1, "", "Cannot initialize CMAP service"), False),
    "the repair cannot cause a join": (0, CommandResult(0, "Nodes:   2\n", ""), False),
})  # fmt: skip
def test_a_node_does_not_cut_itself_off_again(
    members_before, answer, is_kept, journal, files, repair, monkeypatch
):
    def interrupted():
        raise StoppedError("interrupted")

    monkeypatch.setattr(rollback, "find_program", str)
    monkeypatch.setattr(rollback, "run_program", lambda *_: answer)
    before = seen(files)
    entry = apply(journal, repair._replace(members_before=members_before), interrupted).entry
    assert (seen(files) != before, "not rolled back" in entry.why) == (is_kept, is_kept)


@pytest.mark.real
def test_a_step_that_fails_takes_the_others_back(journal: Journal, files: Path) -> None:
    before = seen(files)
    steps = (
        WriteFile(str(files / "conf"), CONF, b"new\n"),
        Run(("nft", "no", "such", "words"), NO_EVENT),
    )
    done = apply(journal, Repair("x", (), steps), fine)
    assert done.entry is not None
    assert done.entry.state is EntryState.UNDONE
    assert done.why
    assert seen(files) == before


def test_what_cannot_be_changed_is_not_stuck(
    journal: Journal, files: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """With a read-only file system or an immutable file, there is nothing to roll back."""

    may = os.fchmod

    def refuses(handle: int, mode: int) -> None:
        if os.readlink(f"/proc/self/fd/{handle}") == str(files / "key"):
            raise OSError(errno.EROFS, "Read-only file system")
        may(handle, mode)

    monkeypatch.setattr(os, "fchmod", refuses)
    now = files.joinpath("key").stat()
    before = Access(now.st_mode & 0o7777, str(now.st_uid), str(now.st_gid))
    step = SetAccess(str(files / "key"), before, Access(0o400))
    done = apply(journal, Repair("x", (), (step,)), fine)
    assert done.entry is not None
    assert done.entry.state is EntryState.UNDONE
    assert "read-only" in done.why


@pytest.mark.real
def test_a_text_that_the_program_refuses_is_not_put_in_place(journal: Journal, files: Path) -> None:
    before = seen(files)
    step = WriteFile(
        str(files / "conf"), CONF, b"no words of nft\n", check=("nft", "-c", "-f", "{file}")
    )
    done = apply(journal, Repair("x", (), (step,)), fine)
    assert not done.kept
    assert "{" not in done.why
    assert seen(files) == before


def _edited(path: Path) -> None:
    path.write_bytes(b"somebody's\n")


def _linked(path: Path) -> None:
    other = path.with_name("other")
    path.rename(other)
    path.symlink_to(other)


def _named_twice(path: Path) -> None:
    os.link(path, path.with_name("other"))


def _piped(path: Path) -> None:
    path.unlink()
    os.mkfifo(path)


def _gone(path: Path) -> None:
    path.unlink()


@pytest.mark.parametrize("change", [_edited, _linked, _named_twice, _piped, _gone])
def test_what_has_changed_since_the_plan_is_refused(
    journal: Journal, files: Path, repair: Repair, change: Callable[[Path], None]
) -> None:
    change(files / "conf")
    before = seen(files)
    done = apply(journal, repair, fine)
    assert not done.kept
    assert str(files / "conf") in done.why
    assert seen(files) == before


@pytest.mark.parametrize("change", [_linked, _named_twice, _piped, _gone])
def test_the_access_of_something_else_is_not_set(
    journal: Journal, files: Path, change: Callable[[Path], None]
) -> None:
    change(files / "key")
    before = seen(files)
    step = SetAccess(str(files / "key"), Access(0o644, USER, GROUP), Access(0o400, USER, GROUP))
    done = apply(journal, Repair("x", (), (step,)), fine)
    assert not done.kept
    assert str(files / "key") in done.why
    assert seen(files) == before


def test_a_folder_where_everybody_writes_is_refused(
    journal: Journal, files: Path, repair: Repair
) -> None:
    files.chmod(0o777)
    done = apply(journal, repair, fine)
    assert not done.kept
    assert "any user could replace its files" in done.why


@pytest.mark.parametrize("name", ["conf", "new", "key"])
def test_undo_refuses_what_somebody_has_changed_and_does_nothing(
    journal: Journal, files: Path, repair: Repair, name: str
) -> None:
    done = apply(journal, repair, fine)
    assert done.entry is not None
    if name == "key":
        (files / name).chmod(0o440)
    else:
        _edited(files / name)
    now = seen(files)
    with pytest.raises(RefusedError, match=name):
        undo(journal, done.entry, "test")
    assert seen(files) == now
    assert [entry.state for entry in journal.entries()] == [EntryState.KEPT]


def test_undo_leaves_a_folder_that_is_in_use(journal: Journal, files: Path, repair: Repair) -> None:
    done = apply(journal, repair, fine)
    assert done.entry is not None
    (files / "log" / "corosync.log").write_text("a line\n")
    assert undo(journal, done.entry, "test").state is EntryState.UNDONE
    assert (files / "log" / "corosync.log").read_text() == "a line\n"


def test_a_journal_that_cannot_be_written_stops_everything(
    files: Path, repair: Repair, tmp_path: Path
) -> None:
    (tmp_path / "base").write_text("no folder")
    before = seen(files)
    done = apply(Journal(str(tmp_path / "base")), repair, fine)
    assert done.entry is None
    assert done.why
    assert seen(files) == before


def test_only_one_repairs(journal: Journal) -> None:
    other = Journal(journal.base)
    with journal.lock(), pytest.raises(RefusedError, match=f"process {os.getpid()}"), other.lock():
        pass
    with other.lock():
        pass


def _child(work: Callable[[], None]) -> int:
    pid = os.fork()
    if pid == 0:
        try:
            work()
        finally:
            os._exit(0)
    return pid


def _states(before: Seen, after: Seen, now: Seen) -> bool:
    """Whether each file is the old or the new one."""
    plain = {name: what[:-1] for name, what in now.items() if not name.startswith(".hadoctor-")}
    old = {name: what[:-1] for name, what in before.items()}
    new = {name: what[:-1] for name, what in after.items()}
    for name in old | new:
        got = plain.get(name)
        if name == "log":  # created first, then given its mode
            continue
        if got not in (old.get(name), new.get(name)):
            return False
    return set(plain) <= set(old | new)


@pytest.mark.real
def test_killed_at_any_moment(journal: Journal, files: Path, repair: Repair) -> None:
    """Each file is old or new, never partly written, and the next run restores everything."""
    before = seen(files)
    start = time.monotonic()
    done = apply(journal, repair, fine)
    whole = time.monotonic() - start
    after = seen(files)
    assert done.entry is not None
    undo(journal, done.entry, "test")
    draw = random.Random(7)
    ends = set()
    for _ in range(MOMENTS):
        pid = _child(lambda: apply(journal, repair, fine) and None)
        time.sleep(draw.uniform(0, whole * 1.5))
        os.kill(pid, signal.SIGKILL)
        os.waitpid(pid, 0)
        now = seen(files)
        assert _states(before, after, now)
        recover(journal)
        youngest = (journal.entries() or [done.entry])[-1]
        ends.add(youngest.state)
        if youngest.state is EntryState.KEPT:
            assert {k: v[:-1] for k, v in seen(files).items()} == {
                k: v[:-1] for k, v in after.items()
            }
            undo(journal, youngest, "test")
        assert seen(files) == before
    assert EntryState.UNDONE in ends


@pytest.mark.real
def test_killed_while_it_is_taken_back(journal: Journal, files: Path, repair: Repair) -> None:
    before = seen(files)
    draw = random.Random(8)
    for _ in range(rounds(15)):
        done = apply(journal, repair, fine)
        entry = done.entry
        assert entry is not None
        pid = _child(lambda entry=entry: undo(journal, entry, "test") and None)  # type: ignore[misc]
        time.sleep(draw.uniform(0, 0.02))
        os.kill(pid, signal.SIGKILL)
        os.waitpid(pid, 0)
        recover(journal)
        left = journal.get(entry.identity)
        assert left is not None
        if left.state is EntryState.KEPT:
            undo(journal, left, "test")
        assert seen(files) == before


@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGINT, signal.SIGHUP])
def test_a_signal_to_end_takes_it_back(
    journal: Journal, files: Path, repair: Repair, number: int
) -> None:
    before = seen(files)

    def verify() -> str:
        os.kill(os.getpid(), number)
        return ""

    done = apply(journal, repair, verify)
    assert done.entry is not None
    assert done.entry.state is EntryState.UNDONE
    assert signal.Signals(number).name in done.why
    assert seen(files) == before


def test_a_fault_of_ours_takes_it_back_too(journal: Journal, files: Path, repair: Repair) -> None:
    before = seen(files)

    def verify() -> str:
        raise ZeroDivisionError

    with pytest.raises(ZeroDivisionError):
        apply(journal, repair, verify)
    assert seen(files) == before
    assert [entry.state for entry in journal.entries()] == [EntryState.UNDONE]


def test_a_repair_that_was_rolled_back_meanwhile_is_not_kept(
    journal: Journal, files: Path, repair: Repair
) -> None:
    before = seen(files)

    def verify_too_late() -> str:
        undo_or_stuck(journal, journal.entries()[-1], "too late")
        return ""

    assert apply(journal, repair, verify_too_late).entry.state is EntryState.UNDONE
    assert journal.entries()[-1].state is EntryState.UNDONE
    assert seen(files) == before


@pytest.mark.real
def test_the_timer_takes_back_what_nobody_confirms(
    journal: Journal, files: Path, repair: Repair
) -> None:
    before = seen(files)

    def hang() -> str:
        deadline = time.monotonic() + 20
        while journal.entries()[-1].state is not EntryState.UNDONE and time.monotonic() < deadline:
            time.sleep(0.1)
        return ""

    done = apply(journal, repair._replace(may_disconnect=True), hang, TIMER, 1)
    assert (done.entry.state, done.entry.why) == (EntryState.UNDONE, "nobody confirmed it in time")
    assert seen(files) == before


@pytest.mark.real
def test_a_watched_repair_does_not_outlive_its_process(
    journal: Journal, files: Path, repair: Repair
) -> None:
    before = seen(files)

    def work() -> None:
        def die() -> str:
            os.kill(os.getpid(), signal.SIGKILL)
            return ""

        apply(journal, repair._replace(may_disconnect=True), die, TIMER, 3600)

    os.waitpid(_child(work), 0)
    deadline = time.monotonic() + 20
    while journal.entries()[-1].state is not EntryState.UNDONE and time.monotonic() < deadline:
        time.sleep(0.1)
    assert journal.entries()[-1].state is EntryState.UNDONE
    assert "unexpectedly" in journal.entries()[-1].why
    assert seen(files) == before


@pytest.mark.real
def test_what_is_confirmed_stays(journal: Journal, files: Path, repair: Repair) -> None:
    done = apply(journal, repair._replace(may_disconnect=True), fine, TIMER, 1)
    after = seen(files)
    time.sleep(1.5)
    assert done.kept
    assert seen(files) == after


@pytest.mark.real
def test_no_answer_takes_it_back(journal: Journal, files: Path, repair: Repair) -> None:
    before = seen(files)
    done = apply(
        journal, repair._replace(may_disconnect=True), lambda: "nobody confirmed it", TIMER
    )
    assert not done.kept
    assert "confirmed" in done.why
    assert seen(files) == before


def test_the_journal_holds_no_content(journal: Journal, files: Path) -> None:
    secret = b"key: 8d2bfa-secret-of-mine\n"
    (files / "conf").write_bytes(secret)
    step = WriteFile(str(files / "conf"), secret, secret + b"\n")
    done = apply(journal, Repair("x", (), (step,)), fine)
    assert done.entry is not None
    folder = Path(journal.folder) / done.entry.identity
    assert b"secret-of-mine" not in (folder / "entry.json").read_bytes()
    assert {path.stat().st_mode & 0o077 for path in (folder, *folder.iterdir())} == {0}


@pytest.mark.parametrize(
    "text", [b"", b"{", b"[]", b'{"identity": 1}', b'{"identity": {"a": []}}', b"\xff\xfe"]
)
def test_a_damaged_entry_stops_nobody(
    journal: Journal, files: Path, repair: Repair, text: bytes
) -> None:
    done = apply(journal, repair, fine)
    assert done.entry is not None
    journal.save_file(done.entry.identity, "entry.json", text)
    assert journal.entries() == []
    assert recover(journal) == []
    assert journal.get("../../etc") is None
