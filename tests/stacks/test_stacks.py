"""A stack runs its own programs and stays unchanged, and the tests that are chosen for it exist."""

from __future__ import annotations

import os
import re
import subprocess
import sys
from pathlib import Path

from tests.required import require

from .selection import LAB_ON_DEBIAN_13
from .stack import CHECKOUT, DEBIAN_13


def test_only_shared_folders_are_written(tmp_path: Path) -> None:
    require(DEBIAN_13.why_not())
    script = f"cp /etc/debian_version /etc/written && cp /etc/written {tmp_path}"
    done = DEBIAN_13.run("sh", "-c", script)
    assert done.returncode == 0, done
    assert (tmp_path / "written").read_text().startswith("13.")
    assert not (DEBIAN_13.root / "etc/written").exists()


def test_the_chosen_tests_exist() -> None:
    """Otherwise, renaming a test would silently take it off Debian 13."""
    files = [f"tests/lab/{file}" for file in LAB_ON_DEBIAN_13]
    listed = subprocess.check_output(
        [sys.executable, "-m", "pytest", "--collect-only", "-k", DEBIAN_13.name, *files],
        cwd=CHECKOUT,
        env=os.environ | {"STACK": ""},
        text=True,
    )
    missing = [
        (file, name)
        for file, names in LAB_ON_DEBIAN_13.items()
        for name in names.split()
        if not re.search(rf"/{file}.*(::{name}\[|\[{name}-debian13\])", listed)
    ]
    assert missing == []
