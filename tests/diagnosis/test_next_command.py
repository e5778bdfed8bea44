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
