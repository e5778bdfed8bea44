"""Advice that could do harm by hand names the check that comes first."""

from __future__ import annotations

import re

import pytest

from hadoctor.defect import Intent
from hadoctor.diagnosis.run import KnownRemedy
from hadoctor.edit import Edit
from hadoctor.facts.logs.catalogue import message_kinds
from hadoctor.finding import Applicability, Fix, guided
from hadoctor.phrase import FIX_COMMAND, after_probe
from hadoctor.repair.plan.context import symptoms_of
from hadoctor.report.next_step import with_next_step
from rules.runtime.run001_stack_down import start_command
from tests.repair.test_urgency import reported


def test_the_title_of_a_repair_is_not_a_bare_start() -> None:
    down = reported("RUN017")
    down = down._replace(finding=down.finding._replace(fix=guided(start_command("pacemaker"))))
    remedy = KnownRemedy("start both", frozenset(cure.key for cure in symptoms_of((down,))), True)
    assert with_next_step([remedy], down).finding.fix.title == f"start both with '{FIX_COMMAND}'"


def test_a_daemon_that_joins_nothing_is_started_by_hand() -> None:
    assert start_command("pcsd") == "systemctl start pcsd"


@pytest.mark.parametrize("unwatched", [True, False])
def test_maintenance_ends_after_a_probe(unwatched: bool) -> None:
    paused = reported("PCM004")
    finding = paused.finding._replace(
        fix=Fix("remove it", (Edit(paused.finding.at, b""),), Applicability.UNSAFE),
        intents=(Intent("id", "paused", unwatched),),
    )
    advice = with_next_step((), paused._replace(finding=finding)).finding.fix
    assert (advice.title.endswith(after_probe(",")), advice.edits) == (unwatched, finding.fix.edits)


def test_no_log_message_advises_a_bare_start() -> None:
    start = re.compile(
        r"(?i)\b(start|restart|reload) (corosync|pacemaker|the cluster|the other nodes)"
    )
    steps = [kind.next_step for kind in message_kinds().values() if start.search(kind.next_step)]
    assert steps
    assert [step for step in steps if f"`{FIX_COMMAND}`" not in step] == []
