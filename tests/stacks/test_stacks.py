"""A stack runs its own programs and stays unchanged, and the tests that are chosen for it exist."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.required import require

from .stack import DEBIAN_13


@pytest.mark.real
def test_only_shared_folders_are_written(tmp_path: Path) -> None:
    require(DEBIAN_13.why_not())
    script = f"cp /etc/debian_version /etc/written && cp /etc/written {tmp_path}"
    done = DEBIAN_13.run("sh", "-c", script)
    assert done.returncode == 0, done
    assert (tmp_path / "written").read_text().startswith("13.")
    assert not (DEBIAN_13.root / "etc/written").exists()
