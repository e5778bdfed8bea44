"""A real Python 3.6, which RHEL 8 and SLES 15 have. `make test-real` installs one from conda-forge."""

from __future__ import annotations

import shutil
from pathlib import Path

from tests import required


def found() -> str:
    """Its path; empty if there is none."""
    installed = (
        *Path(__file__).parents[1].glob(".venv/python3.6/bin/python3.6"),
        *Path.home().glob(".pyenv/versions/3.6*/bin/python3.6"),
    )
    return str(installed[0]) if installed else shutil.which("python3.6") or ""


def needed() -> str:
    required.require(
        None if found() else "needs Python 3.6: install micromamba, and run make test-real"
    )
    return found()
