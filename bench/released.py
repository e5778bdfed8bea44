"""Runs the same commands with this checkout and with an earlier release, in turn."""

from __future__ import annotations

import shutil
import sys
import time
from collections.abc import Callable, Iterable
from functools import partial
from pathlib import Path
from statistics import median

from bench import editor, workloads
from bench.measure import cpu, environment, in_turn
from bench.workloads import SIZES, Size
from tests.cli.lsp import neovim
from tests.lab import available
from tests.lab.cluster import CHECKOUT, Cluster
from tests.lab.faults import KEY
from tests.lab.node import Node
from tests.lab.plan import Plan
from tests.lab.released import LAST_RELEASE, on_lab_nodes

CURRENT = "this checkout"
Times = dict[str, dict[str, float]]
"""For each command, the seconds of `CURRENT` and of `LAST_RELEASE`."""

_WITHOUT_INPUT = ("--help", "show config", "explain token", "rule FW001", "rule")
_HOOK = "check --pre-commit"
_STOP = "plan --stop node1 --against cib.xml"
"""Its exit code is 3, because a CIB does not show whether the other host can take over."""
_ON_FILES = (
    "check corosync.conf",
    "check cluster.crm",
    "check cluster.crm --format json",
    "check cluster.crm --format sarif",
    "check clusters",
    "check --diff typos.conf",
    _HOOK,
    "diagnose facts",
    "diagnose facts --format json-summary",
    "diagnose facts --format prometheus",
    "diagnose sos.tar.xz",
    "history logs",
    "history logs --format json",
    "convert cluster.crm --to pcs",
    "generate shop.toml --diff generated",
)
_WITH_THE_SCHEDULER = (
    "check cib.xml --verdict",
    "check cib.xml --format html",
    "why app1-web cluster.crm",
    "plan change.sh --against cib.xml",
    "plan new.conf --against corosync.conf",
    "plan running.crm --against cib.xml",
    _STOP,
)
_IN_PYTHON = (
    "hadoctor.check('cluster.crm')",
    "hadoctor.check_text(open('corosync.conf').read(), 'corosync.conf')",
)
_IN_THE_EDITOR = ("corosync.conf", "cluster.crm")
_MAX_LIVE_NODES = 3
"""The nodes of the lab share one machine, so more of them would only measure how busy it is."""
_FIX = "diagnose --fix --yes"
_UNDO = "undo --yes"
_ON_A_CLUSTER = (
    "diagnose",
    "diagnose --all",
    "diagnose --on n2",
    "show facts",
    "plan --stop n1 --all",
    "drill --yes",
    _FIX,
    _UNDO,
)


def on_files(folder: Path, size: Size, rounds: int) -> Times:
    """Measures the CPU time of the commands, and of the functions for Python with their import."""
    workloads.write(folder, size)
    commands = _ON_FILES + _IN_PYTHON + (_WITHOUT_INPUT if size is SIZES["small"] else ())
    if shutil.which("crm_simulate"):
        workloads.write_for_the_scheduler(folder, size)
        commands += _WITH_THE_SCHEDULER

    def measure(command: str, source: Path) -> float:
        words = ["-m", "hadoctor", *command.split()]
        if command in _IN_PYTHON:
            # An exception would give the exit code 1, which counts as an answer.
            words = [
                "-c",
                f"import hadoctor\ntry: {command}\nexcept Exception: raise SystemExit(3)",
            ]
        place = folder / "repository" if command == _HOOK else folder
        env = {"PYTHONPATH": str(source)}
        exit_codes = (3,) if command == _STOP else (0, 1)
        return cpu([sys.executable, *words], env, place, exit_codes=exit_codes)

    with on_lab_nodes(LAST_RELEASE) as released:
        return _compare(commands, measure, released, rounds)


def in_the_editor(folder: Path, size: Size, rounds: int) -> Times | str:
    """Measures the median wall time from a change to its findings, or returns why Neovim cannot run."""
    if reason := neovim.why_not():
        return reason
    workloads.write_configurations(folder, size)

    def measure(name: str, source: Path) -> float:
        return median(editor.delays(folder / name, {**environment(), "PYTHONPATH": str(source)}))

    with on_lab_nodes(LAST_RELEASE) as released:
        return _compare(_IN_THE_EDITOR, measure, released, rounds)


def on_a_cluster(size: Size, rounds: int) -> Times | str:
    """Measures wall time, or returns the reason why no cluster can be created here."""
    if reason := available.why_not(full=True):
        return reason
    plan = Plan(
        nodes=min(size.nodes, _MAX_LIVE_NODES),
        full=True,
        pacemaker=True,
        chrony=True,
        ssh=True,
        token=5000,
    )
    with on_lab_nodes(LAST_RELEASE) as released, Cluster(plan) as cluster:
        node = cluster["n1"]
        _add_resources(node, size.resources // 5)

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


def _add_resources(node: Node, count: int) -> None:
    primitives = (
        f"primitive job{n} ocf:pacemaker:Dummy op monitor interval=60s\n" for n in range(count)
    )
    node.write("/root/jobs.crm", "".join(primitives))
    node.sh(
        "crm -F configure load update /root/jobs.crm && crm_resource --wait",
        timeout=180,
        check=True,
    )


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
