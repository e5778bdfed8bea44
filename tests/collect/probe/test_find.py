"""Which programs may be run, and why one cannot be."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from hadoctor.collect.probe.programs import find_program
from hadoctor.facts import Missing, Unknown


def test_the_first_that_can_be_executed(tmp_path: Path) -> None:
    folders = tuple(str(tmp_path / name) for name in "abc")
    for folder, mode in zip(folders, (0o644, 0o755, 0o755), strict=True):
        os.mkdir(folder)
        path = Path(folder, "corosync")
        path.touch()
        path.chmod(mode)
    assert find_program("corosync", folders=folders) == f"{folders[1]}/corosync"


@pytest.mark.skipif(os.geteuid() != 0, reason="for other users it may be a matter of permissions")
def test_a_file_without_permission(tmp_path: Path) -> None:
    path = tmp_path / "corosync"
    path.touch(0o644)
    found = find_program("corosync", folders=(str(tmp_path),))
    assert found == Unknown(f"{path} is not executable", Missing.NOT_EXECUTABLE)


def test_no_such_program(tmp_path: Path) -> None:
    found = find_program("corosync", folders=(str(tmp_path),))
    assert found == Unknown("corosync is not installed", Missing.NOT_INSTALLED)


def test_only_programs_of_the_list() -> None:
    with pytest.raises(ValueError, match="rm"):
        find_program("rm", frozenset(("ls",)))
