"""Tests that a history claims only what its logs show, and does so alike in every run."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

from hadoctor.diagnosis.history.run import build_history
from tests.diagnosis.history.log_folder import read_log_folder

from .constructed import running, say, start, stop, told

FIXTURES = Path(__file__).parents[3] / "fixtures" / "history-claims"
PLANNER = "pacemaker-schedulerd[8]:  notice: "
CALCULATED = "Calculated transition 7, saving inputs in /var/lib/pacemaker/pengine/pe-input-7.bz2"


def read(folder, **texts):
    for node, text in texts.items():
        (folder / node).mkdir()
        (folder / node / "pacemaker.log").write_text(text)
    return read_log_folder(folder)


def test_an_operation_does_not_belong_to_a_transition_that_has_ended(tmp_path):
    logs = read(tmp_path, elm1=(FIXTURES / "two-changes.log").read_text())
    (incident,) = build_history(logs).incidents
    assert "target-role=Stopped" in incident.cause


def test_only_complete_logs_show_that_nothing_failed(tmp_path):
    logs = read(tmp_path, elm1=(FIXTURES / "two-changes.log").read_text())
    assert "nothing failed" in build_history(logs).incidents[0].cause
    assert "nothing failed" not in build_history(logs, complete=False).incidents[0].cause


def test_rings_of_separate_clusters_show_no_clock_error(tmp_path):
    def alone(node, second):
        prefix = f"2026-03-10T10:00:{second}+0000 {node} corosync[80]:   "
        return (
            f"{prefix}[TOTEM ] A new membership (1.5) was formed. Members joined: 1\n"
            f"{prefix}[QUORUM] Members[1]: 1\n"
        )

    logs = read(tmp_path, ash=alone("ash", 10), elm=alone("elm", 17))
    assert [len(log.events) >= 2 for log in logs] == [True, True]
    assert not build_history(logs).skews


@pytest.mark.real
def test_the_history_does_not_depend_on_the_hash_seed():
    logs = sorted((FIXTURES / "same-second").glob("*.log"))
    outputs = {
        subprocess.run(
            [sys.executable, "-m", "hadoctor", "history", *logs, "--format", "json"],
            env={**os.environ, "PYTHONHASHSEED": seed},
            capture_output=True,
            text=True,
            check=False,
        ).stdout
        for seed in "1234"
    }
    (output,) = outputs
    assert "vip" in output


def operations(at, node, task, *names, result="ok"):
    text = "pacemaker-controld[9]:  notice: Result of {} operation for {} on {}: {}"
    return say(at, node, *(text.format(task, name, node, result) for name in names))


def drill(at, node):
    timer = "systemd[1]: Started hadoctor-undo-20250301-020000-ab12.timer - /usr/bin/python3."
    standby = f"pacemaker-attrd[3]:  notice: Setting standby[{node}]: (unset) -> on"
    return say(at, node, timer, standby) + operations(at + 1, node, "stop", "vip")


def test_a_restart_of_a_single_node_does_not_explain_a_later_drill(tmp_path):
    restart = running("ash") + stop(-4, "ash") + start(0, "ash", "")
    history = told(tmp_path, restart, operations(65, "ash", "start", "vip"), drill(70, "ash"))
    restarted, drilled = history.incidents
    assert (restarted.trigger.value, restarted.resources) == ("shut-down", ())
    assert "because 'hadoctor drill' put ash in standby" in drilled.cause


def test_failed_starts_do_not_end_in_an_ordinary_move(tmp_path):
    (incident,) = told(
        tmp_path,
        operations(0, "elm", "monitor", "shop", result="not running"),
        operations(1, "elm", "stop", "shop"),
        operations(2, "elm", "start", "shop", result="error"),
        operations(3, "elm", "stop", "shop"),
        operations(4, "ash", "start", "shop", result="error"),
        operations(5, "ash", "stop", "shop"),
        say(129, "ash", PLANNER + " * Start      shop   ( ash )", PLANNER + CALCULATED),
        operations(130, "ash", "start", "shop"),
    ).incidents
    assert "; after 130 s without service, 'shop' moved from elm to ash" in incident.cause
