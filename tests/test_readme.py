"""The README begins with three uses, and `make demo` shows them. tests/docs checks the rest of the README."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

import pytest

from hadoctor.scheduler import simulate
from tests.cli.here import hadoctor
from tests.docs.pages import ROOT, blocks, shows, tokens
from tests.docs.readme import REPAIR, REPAIR_COMMAND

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
CHECK, HOOK, *QUESTIONS = SHOWN


def test_the_first_screen_has_the_three_uses() -> None:
    assert CHECK.startswith("hadoctor check ")
    assert HOOK.startswith("hadoctor check --pre-commit")
    assert REPAIR_COMMAND == "hadoctor diagnose --fix"
    (repair,) = (token for token in tokens("README.md") if token.content == REPAIR)
    assert repair.map[1] <= 45


def demo(**environment: str) -> str:
    """Runs it with the programs of this run, as `make test` has installed them by the same recipe."""
    programs = Path(sys.executable).parent
    make = ["make", "-s", "demo", f"BIN={programs}", f"--assume-old={programs}/hadoctor"]
    done = subprocess.run(
        make, cwd=ROOT, env=os.environ | environment, capture_output=True, text=True
    )
    assert done.returncode == 0, done.stderr
    return done.stdout


@pytest.mark.real
def test_the_demo() -> None:
    printed = demo()
    uses = [f"$ {CHECK}", SHOWN[CHECK], f"$ {HOOK}", SHOWN[HOOK], "recorded", REPAIR]
    questions = [line for line in QUESTIONS if "before/" not in line]
    assert shows("…".join(["", *uses, *questions, ""]), printed), printed
    assert len(printed.splitlines()) <= 65


@pytest.mark.real
def test_the_demo_without_a_git_repository(tmp_path: Path) -> None:
    printed = demo(GIT_DIR=str(tmp_path))
    assert shows("…needs a git repository…unknown parameter 'cidr_netmsk'…", printed), printed


@pytest.mark.parametrize("line", [CHECK, *QUESTIONS])
def test_without_pacemaker(line: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(simulate, "PROGRAM_FOLDERS", ())
    done = hadoctor(*line.split()[1:], cwd=ROOT / "fixtures" / "demo")
    assert done.returncode in (0, 1), done.stderr
    assert shows((SHOWN | WITHOUT_SCHEDULER)[line], done.stdout), done.stdout
