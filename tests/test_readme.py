"""`make demo` gives the README's answers. tests/docs checks the rest of the README."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

import pytest

from hadoctor.scheduler import simulate
from tests.cli.here import hadoctor
from tests.docs.pages import ROOT, blocks, shows

SHOWN = {
    one.text: one.shown
    for block in blocks("README.md")
    if block.kind == "transcript"
    for one in block.commands
}
WITHOUT_SCHEDULER = {
    "hadoctor diagnose before/": "…CLU011 '/etc/nginx/nginx.conf' differs between n1 and n2…",
    "hadoctor why nginx facts/": """
        services: nginx is down; nginx-ip runs on n2
        'nginx' is stopped…
        the start of 'nginx' failed on n2 (it logged "unknown directive "worker_conections" in …")
        the scheduler was not asked, so reasons may be missing: crm_simulate … is not installed
        …unknown directive "worker_conections" in /etc/nginx/nginx.conf:8…
        next: hadoctor diagnose facts/
    """,
}


def answers(*, scheduler: bool) -> dict[str, str]:
    return SHOWN if scheduler else SHOWN | WITHOUT_SCHEDULER


def test_the_readme_asks_the_five_questions() -> None:
    commands = dict.fromkeys(line.split()[1] for line in SHOWN)
    assert list(commands) == ["check", "diagnose", "history", "why", "plan"]


@pytest.mark.real
def test_the_demo() -> None:
    """With the environment of this run, as `make test` has installed it by the same recipe."""
    programs = Path(sys.executable).parent
    make = ["make", "demo", f"BIN={programs}", f"--assume-old={programs}/hadoctor"]
    done = subprocess.run(make, cwd=ROOT, capture_output=True, text=True)
    assert done.returncode == 0, done.stderr
    expected = answers(scheduler=bool(simulate.find_program()))
    screens = "…".join(f"$ {line}\n{shown}" for line, shown in expected.items())
    assert shows(f"…{screens}…", done.stdout), done.stdout


@pytest.mark.parametrize("line", SHOWN)
def test_without_pacemaker(line: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(simulate, "PROGRAM_FOLDERS", ())
    done = hadoctor(*line.split()[1:], cwd=ROOT / "fixtures" / "demo")
    assert done.returncode in (0, 1), done.stderr
    assert shows(answers(scheduler=False)[line], done.stdout), done.stdout
