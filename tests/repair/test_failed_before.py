"""A failed repair is not tried again until something has changed."""

from __future__ import annotations

import time
from pathlib import Path

import pytest

from hadoctor.repair.on_node.apply import apply
from hadoctor.repair.on_node.journal import Journal
from hadoctor.repair.plan import failed_before
from hadoctor.repair.plan.failed_before import defer_failed_here
from hadoctor.repair.plan.node_plan import Plan
from hadoctor.repair.work.step import Repair

from .conftest import steps


@pytest.fixture
def settings(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A file whose changes count."""
    folder = tmp_path / "settings"
    folder.mkdir()
    monkeypatch.setattr(failed_before, "CONFIG_FOLDERS", (str(folder),))
    monkeypatch.setattr(failed_before, "_AFTERMATH", 0.0)
    file = folder / "limits.conf"
    file.write_text("LimitNOFILE=12\n")
    time.sleep(0.02)  # the timestamps of a file system are coarse
    return file


def test_until_something_changes(journal: Journal, files: Path, settings: Path) -> None:
    repair = Repair("mend everything", (), steps(files))
    other = Repair("mend another thing", (), steps(files))
    planned = Plan((repair, other), ())
    assert defer_failed_here(planned, journal) == planned
    assert not apply(journal, repair, lambda: "still found: X").kept
    again = defer_failed_here(planned, journal)
    assert again.repairs == (other,)
    (procedure,) = again.procedures
    assert procedure.why.endswith("still found: X")
    assert f"  mkdir {files}/log" in {line.split("    ")[0] for line in procedure.lines}
    time.sleep(0.02)
    settings.write_text("LimitNOFILE=1024\n")
    assert defer_failed_here(planned, journal) == planned


def test_what_has_helped_since_counts(journal: Journal, files: Path, settings: Path) -> None:
    repair = Repair("mend everything", (), steps(files))
    assert settings.exists()
    assert not apply(journal, repair, lambda: "still found: X").kept
    assert apply(journal, repair, lambda: "").kept
    assert defer_failed_here(Plan((repair,), ()), journal).procedures == ()


def test_what_was_never_begun_is_tried_again(journal: Journal, files: Path, settings: Path) -> None:
    """The file was changed after planning, so the next plan is different."""
    repair = Repair("mend everything", (), steps(files))
    assert settings.exists()
    (files / "conf").write_text("somebody's\n")
    assert "has changed since the plan" in apply(journal, repair, lambda: "").why
    assert defer_failed_here(Plan((repair,), ()), journal).repairs == (repair,)
