"""Runs an earlier release on the lab's nodes. This needs a clone with its history."""

from __future__ import annotations

import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory

from .cluster import CHECKOUT

BEFORE_ONE_PLANNER = "c16e403a"
LAST_RELEASE = "cd03b204"
"""This is 0.11.0."""


@contextmanager
def on_lab_nodes(release: str) -> Iterator[Path]:
    """Yields a folder with a release. It is in the checkout, which the lab's nodes see."""
    archive = subprocess.check_output(["git", "-C", CHECKOUT, "archive", release])
    (CHECKOUT / "build").mkdir(exist_ok=True)
    with TemporaryDirectory(dir=CHECKOUT / "build") as folder:
        subprocess.run(["tar", "-x", "-C", folder], input=archive, check=True)
        subprocess.run(
            [sys.executable, "-m", "compileall", "-q", "hadoctor", "rules"], cwd=folder, check=True
        )
        yield Path(folder)
