"""The README gets a new user started, and `make demo` begins the tour. tests/docs types their commands."""

from __future__ import annotations

import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

from hadoctor.scheduler import simulate
from tests.cli.here import hadoctor
from tests.docs.pages import ROOT, TOUR, blocks, shows, tokens
from tests.docs.readme import REPAIR_COMMAND, REPAIR_OUTPUT
from tests.packages.built import origin

__all__ = ["origin"]

SHOWN = {
    one.text: one.shown
    for block in blocks(TOUR)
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
INSTALL, *FIRST_SCREEN = (
    one.text for block in sorted(blocks("README.md")) if block.line <= 25 for one in block.commands
)


def test_the_first_screen_has_the_main_uses() -> None:
    assert FIRST_SCREEN == [
        "hadoctor check corosync.conf cluster.crm",
        "hadoctor check --pre-commit",
        "sudo hadoctor diagnose --fix",
        "hadoctor diagnose --on admin@n1,admin@n2",
        "hadoctor generate",
        "make demo",
        "make test",
    ]


@pytest.mark.real
def test_the_command_that_installs_it(origin: Path, tmp_path: Path) -> None:
    script = (
        f"git clone --quiet {origin} . && {INSTALL} && command -v hadoctor && hadoctor --version"
    )
    path = f"{Path(sys.executable).parent}:{os.environ['PATH']}"
    env = os.environ | {"PATH": path, "PYTHONPATH": ""}
    printed = subprocess.check_output(["sh", "-c", script], cwd=tmp_path, env=env, text=True)
    assert f"{tmp_path}/.venv/bin/hadoctor\nhadoctor " in printed


def test_the_diagnosis_is_whole_and_needs_no_pacemaker(monkeypatch: pytest.MonkeyPatch) -> None:
    _, (diagnosis,) = (one.commands for one in blocks("README.md") if one.kind == "transcript")
    assert "…" not in diagnosis.shown
    monkeypatch.setattr(simulate, "PROGRAM_FOLDERS", ())
    printed = hadoctor(*diagnosis.text.split()[1:], cwd=ROOT).stdout
    # Without the scheduler, one more item is not checked.
    expected = re.sub(r"\d+(?= unchecked)", lambda count: str(int(count[0]) + 1), diagnosis.shown)
    assert shows(expected, printed), printed


def test_the_hook_is_that_of_the_manual() -> None:
    """tests/cli/test_pre_commit.py commits with that one."""
    (hook,) = (token.content for token in tokens("README.md") if token.info == "yaml")
    assert hook == next(token.content for token in tokens("docs/ci.md") if token.info == "yaml")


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
    uses = [f"$ {CHECK}", SHOWN[CHECK], f"$ {HOOK}", SHOWN[HOOK], "recorded"]
    uses += [f"{REPAIR_COMMAND}\n{REPAIR_OUTPUT}"]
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
