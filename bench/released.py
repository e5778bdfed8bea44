"""Runs the same commands with this checkout and with an earlier release, in turn."""

from __future__ import annotations

import shutil
import subprocess
import sys
import time
from collections.abc import Callable, Iterable
from functools import partial
from pathlib import Path

from bench import inputs, resources
from bench.measure import cpu, in_turn
from tests.lab import available
from tests.lab.cluster import CHECKOUT, Cluster
from tests.lab.faults import KEY
from tests.lab.plan import Plan
from tests.lab.released import LAST_RELEASE, on_lab_nodes

CURRENT = "this checkout"
Times = dict[str, dict[str, float]]
"""For each command, the seconds of `CURRENT` and of `LAST_RELEASE`."""

_ON_FILES = (
    "--help",
    "check demo/corosync.conf",
    "check large.crm",
    "check unrelated",
    "check --diff tutorial",
    "check --pre-commit",
    "diagnose demo/facts",
    "diagnose bundles/fenced-sos1.tar.xz",
    "history demo/logs",
    "convert large.crm --to pcs",
    "show config",
    "explain token",
    "rule FW001",
    "generate descriptions/hana.toml --diff tutorial",
)
_WITH_THE_SCHEDULER = (
    "why nginx demo/facts",
    "plan demo/new.conf --against demo/before",
    "plan --stop n1 --against demo/before",
)
_FIX = "diagnose --fix --yes"
_UNDO = "undo --yes"
_ON_A_CLUSTER = (
    "diagnose",
    "diagnose --all",
    "diagnose --on n2",
    "plan --stop n1 --all",
    "drill --yes",
    _FIX,
    _UNDO,
)


def on_files(folder: Path, rounds: int) -> Times:
    """Measures CPU time."""
    for name in ("tutorial", "guides", "playbooks", "pcs"):
        shutil.copytree(CHECKOUT / "fixtures" / name, folder / name)
    for git in (["git", "init"], ["git", "add", "."]):
        subprocess.run(git, cwd=folder, capture_output=True, check=True)
    for name in ("bundles", "demo", "descriptions"):
        (folder / name).symlink_to(CHECKOUT / "fixtures" / name)
    (folder / "large.crm").write_text(resources.dump(500))
    inputs.unrelated(folder)

    def measure(command: str, source: Path) -> float:
        words = [sys.executable, "-m", "hadoctor", *command.split()]
        return cpu(words, {"PYTHONPATH": str(source)}, folder, must_answer=True)

    commands = _ON_FILES + (_WITH_THE_SCHEDULER if shutil.which("crm_simulate") else ())
    with on_lab_nodes(LAST_RELEASE) as released:
        return _compare(commands, measure, released, rounds)


def on_a_cluster(rounds: int) -> Times | str:
    """Measures wall time, or returns the reason why no cluster can be created here."""
    if reason := available.why_not(full=True):
        return reason
    plan = Plan(full=True, pacemaker=True, chrony=True, ssh=True, token=5000)
    with on_lab_nodes(LAST_RELEASE) as released, Cluster(plan) as cluster:
        node = cluster["n1"]

        def measure(command: str, source: Path) -> float:
            if command == _FIX:
                node.run("chmod", "644", KEY, check=True)
            if command == _UNDO:
                measure(_FIX, source)
            words = [node.python, "-m", "hadoctor", *command.split()]
            start = time.monotonic()
            done = node.run(*words, timeout=180, env={"PYTHONPATH": str(source)})
            if done.code > 1:
                raise RuntimeError(f"{command} gave no answer:\n{done}")
            return time.monotonic() - start

        return _compare(_ON_A_CLUSTER, measure, released, rounds)


def _compare(
    commands: Iterable[str], measure: Callable[[str, Path], float], released: Path, rounds: int
) -> Times:
    times = {}
    for command in commands:
        run = partial(measure, command)
        times[command] = in_turn(
            {CURRENT: partial(run, CHECKOUT), LAST_RELEASE: partial(run, released)}, rounds
        )
    return times
