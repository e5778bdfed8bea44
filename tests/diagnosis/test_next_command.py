"""The command with which a report ends during a standby."""

import pytest

from hadoctor.diagnosis.next_command import next_command
from hadoctor.phrase import FIX_COMMAND
from tests.cli.test_one_verdict import STATE, Case, diagnosed, state_of, without_the_scheduler

__all__ = ["without_the_scheduler"]


@pytest.mark.parametrize(
    ("nginx", "fields", "command"),
    [
        ("running", {"standby": True}, "hadoctor plan --stop=n2 --all"),
        ("running", {"standby": True, "type": "remote"}, "hadoctor rule RUN064"),
        ("stopped", {"standby": True}, FIX_COMMAND),
        ("running", {"standby": True, "standby_on_fail": True}, FIX_COMMAND),
    ],
)
def test_only_a_planned_standby_without_an_outage_needs_no_repair(nginx, fields, command):
    case, (n1, n2) = Case(nginx, view="on n1"), STATE.nodes
    state = state_of(case)._replace(nodes=(n1, n2._replace(**fields)))
    assert next_command(diagnosed(case, state)).command == command


@pytest.mark.parametrize(("nginx", "names_all"), [("running", True), ("stopped", False)])
def test_the_form_that_has_missed_a_member_is_only_repeated_in_an_outage(nginx, names_all):
    case, (n1, n2) = Case(nginx, view="n2 unreachable"), STATE.nodes
    diagnosis = diagnosed(case, state_of(case)._replace(nodes=(n1, n2._replace(standby=True))))
    missed = diagnosis.snapshots.unreachable[0]._replace(all_named="admin@web-a,admin@HOST")
    snapshots = diagnosis.snapshots._replace(unreachable=(missed,))
    step = next_command(diagnosis._replace(snapshots=snapshots))
    assert (step.command == "hadoctor diagnose --on admin@web-a,admin@HOST") is names_all
