"""The only change that a drill makes, and that it is always reverted. The fake crm_attribute
behaves like the real one, as observed in the lab: deleting a missing attribute succeeds, querying
it fails."""

from __future__ import annotations

from pathlib import Path

import pytest

from hadoctor.collect.remote.agent_source import standalone_script
from hadoctor.repair.on_node.apply import apply
from hadoctor.repair.on_node.journal import EntryState, Journal
from hadoctor.repair.on_node.rollback import undo
from hadoctor.repair.on_node.rollback_timer import TIMER_MODULE
from hadoctor.repair.work.standby import drill_standby, standby_repair

from .test_standby_guard import ONLINE, status

pytestmark = pytest.mark.real

TIMER = standalone_script(TIMER_MODULE)
REPAIR = standby_repair(drill_standby("n1", ("n1", "n2"), ()))
PROGRAM = """#!/bin/sh
cd {folder}
case "$*" in
    *xml) /bin/cat status ;;
    *--query*) test -e on && echo on || exit 105 ;;
    *--update*) test -e deaf || touch on; test ! -e lost ;;
    *--delete*) test ! -e deaf && rm -f on ;;
esac
"""


@pytest.fixture
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    for name in ("crm_attribute", "crm_mon"):
        (tmp_path / name).write_text(PROGRAM.format(folder=tmp_path))
        (tmp_path / name).chmod(0o755)
    (tmp_path / "status").write_text(status(ONLINE))
    monkeypatch.setattr("hadoctor.collect.probe.programs.PROGRAM_FOLDERS", (str(tmp_path),))
    return tmp_path


def test_there_and_back(folder: Path) -> None:
    seen: list[bool] = []

    def look() -> str:
        seen.append((folder / "on").exists())
        return "the drill is over"

    done = apply(Journal(str(folder / "journal")), REPAIR, look, TIMER)
    assert seen == [True]
    assert done.entry is not None
    assert done.entry.state is EntryState.UNDONE
    assert not (folder / "on").exists()


def test_a_node_that_is_on_standby_already_stays_so(folder: Path) -> None:
    (folder / "on").touch()
    done = apply(Journal(str(folder / "journal")), REPAIR, lambda: "over", TIMER)
    assert "already in effect" in done.why
    assert (folder / "on").exists()


def test_a_command_that_fails_after_all_is_taken_back(folder: Path) -> None:
    (folder / "lost").touch()
    done = apply(Journal(str(folder / "journal")), REPAIR, lambda: "over", TIMER)
    assert "--update" in done.why
    assert not (folder / "on").exists()


def test_what_cannot_be_taken_back_is_said_and_can_be_tried_again(folder: Path) -> None:
    def look() -> str:
        (folder / "deaf").touch()
        return "over"

    journal = Journal(str(folder / "journal"))
    done = apply(journal, REPAIR, look, TIMER)
    assert done.entry is not None
    assert done.entry.state is EntryState.STUCK
    assert "--delete" in done.entry.why
    (folder / "deaf").unlink()
    assert undo(journal, done.entry, "again").state is EntryState.UNDONE
    assert not (folder / "on").exists()
