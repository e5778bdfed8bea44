"""Every procedure in the source is typed by a test of the lab."""

from __future__ import annotations

import ast
import re
from collections import Counter
from pathlib import Path

from tests.lab.procedures import devices, host, network, pacemaker, packages

from .test_procedures import HOLDER

ROOT = Path(__file__).parents[2]
REPAIR = ROOT / "hadoctor" / "repair"
CASES = (
    *host.CASES,
    *network.CASES,
    *pacemaker.CASES,
    *packages.CASES,
    *devices.QUORUM,
    *devices.DISK,
)
ELSEWHERE = {
    "plan.planners.missing_nodes.find_missing_nodes": "test_one_node_returns_from_a_power_cut",
    "plan.planners.sbd.softdog_at_boot": "test_softdog_on_the_blacklist",
    "plan.planners.sbd.set_up_watchdog": "test_a_watchdog_without_its_driver",
    "plan.planners.corosync_files.get_key": "test_a_key_that_is_cut_off",
    "plan.planners.corosync_files.replace_weak_key": "test_a_weak_key",
    "plan.planners.corosync_files._corrections": "test_no_node_starts_with_the_file",
    "plan.planners.corosync_files._change": "test_improvements",
    "plan.planners.firewall_procedures.restrict_to_peers": "test_a_rule_for_more_than_the_cluster",
}
"""Procedures that have a lab test of their own."""
NOT_TYPED = {
    "remote_plan._plan_remotely": "it has no command: it only says to run --fix on the node",
    "plan.local_rollout._local_procedure": "it has no lines, only a rollout",
    "gate.jobs._node_job": "it has the steps of a repair that the gate has refused",
    "plan.script.rollout_procedure": "it has no lines, only a rollout",
    "remainder._steps_to_follow": "it repeats the way forward of a refusal, after a no to its question",
    "plan.node_plan.manual_edit": "a safeguard against planners that write a shared file; none does",
}
"""One procedure of each of these functions cannot be followed in the lab."""


def functions():
    for path in sorted(REPAIR.rglob("*.py")):
        module = ".".join(path.relative_to(REPAIR).with_suffix("").parts)
        for one in ast.parse(path.read_text(encoding="utf-8")).body:
            if isinstance(one, ast.FunctionDef):
                yield f"{module}.{one.name}", one


def test_every_procedure_has_a_case():
    written = Counter(
        name
        for name, function in functions()
        for one in ast.walk(function)
        if isinstance(one, ast.Call) and ast.unparse(one.func) in ("context.procedure", "Procedure")
    )
    different = {(case.source, case.title) for case in CASES}
    typed = Counter([*(source for source, _ in different), *ELSEWHERE, *NOT_TYPED])
    assert list(written - typed) == [], "add a case to tests/lab/procedures"
    assert set(typed) <= set(written)


def test_the_other_tests_exist():
    text = "".join(path.read_text() for path in (ROOT / "tests" / "lab").glob("test_*.py"))
    assert set(ELSEWHERE.values()) <= set(re.findall(r"def (test_\w+)", text))


def test_no_line_to_paste_has_a_placeholder():
    for name, function in functions():
        for one in ast.walk(function):
            parts = one.values if isinstance(one, ast.JoinedStr) else [one]
            text = "".join(str(part.value) for part in parts if isinstance(part, ast.Constant))
            if text.startswith("$ "):
                assert not HOLDER.search(text.partition("    #")[0]), name
