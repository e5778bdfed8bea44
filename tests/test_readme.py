"""The first commands of the README work. tests/docs checks the rest of it."""

from __future__ import annotations

import os
import re
import subprocess
from pathlib import Path
from shutil import copy, copytree, ignore_patterns

import pytest

ROOT = Path(__file__).parent.parent
README = (ROOT / "README.md").read_text(encoding="utf-8")


@pytest.mark.slow
def test_the_first_commands_work(tmp_path: Path) -> None:
    """In a fresh environment, word for word."""
    for folder in ("hadoctor", "rules", "grammars", "fixtures/readme"):
        copytree(ROOT / folder, tmp_path / folder, ignore=ignore_patterns("__pycache__"))
    for file in ("pyproject.toml", "README.md", "LICENSE"):
        copy(ROOT / file, tmp_path)
    commands = README.split("```sh\n")[1].split("```")[0]
    env = {name: text for name, text in os.environ.items() if not name.startswith("PYTHON")}
    done = subprocess.run(
        ["bash", "-e"], input=commands, cwd=tmp_path, env=env, capture_output=True, text=True
    )
    assert done.returncode == 1, done.stderr
    assert "corosync will not start with this file: line 4\n" in done.stdout


@pytest.mark.parametrize("target", ["demo", "test", "bench"])
def test_make_knows_the_target(target: str) -> None:
    assert re.search(rf"^{target}:", (ROOT / "Makefile").read_text(), re.MULTILINE)
