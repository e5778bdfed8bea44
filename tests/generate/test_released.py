"""A folder that an earlier release has generated is still ours: its description is read, its key kept, and
the rest brought up to date."""

from __future__ import annotations

import shutil
import subprocess
import sys
from pathlib import Path

import pytest

RELEASED = Path(__file__).parents[2] / "fixtures" / "released"


@pytest.mark.parametrize("name", ["generate/web", "generate/lab", "5dcbf26/generate/web"])
def test_a_folder_is_generated_again(name: str, tmp_path: Path) -> None:
    folder = tmp_path / "folder"
    shutil.copytree(RELEASED / name, folder)
    command = (sys.executable, "-m", "hadoctor", "generate", folder / "cluster.toml", "-o", folder)
    done = subprocess.run(command, capture_output=True, text=True)
    assert done.returncode == 0, done.stderr
    assert {path.name for path in folder.iterdir()} == {
        path.name for path in (RELEASED / name).iterdir()
    }
    for kept in ("authkey", "cluster.toml", "hosts"):
        if (folder / kept).exists():
            assert (folder / kept).read_bytes() == (RELEASED / name / kept).read_bytes()
    sums = subprocess.run(["sha256sum", "--check", "--quiet", "SHA256SUMS"], cwd=folder)
    assert sums.returncode == 0
