"""Which options let --yes end something that a person may have set on purpose."""

from __future__ import annotations

import pytest

from hadoctor.repair.consent import Consent
from hadoctor.repair.jobs import Job
from hadoctor.repair.step import CuredSymptom, Disruption, Repair

CURES = (CuredSymptom("PCM005", "n2 is in standby"),)
LEFT_OVER = Job("end it", Repair("end it", CURES, (), Disruption.RESTART), "n1", CURES)
RECENT = LEFT_OVER._replace(intent="root set it on n2 3 min ago")


def refusal(job: Job, allowed: Disruption, *select: str) -> str:
    return Consent(dry_run=False, yes=True, allowed=allowed, select=select).refusal(job, None)


def test_a_leftover_only_needs_its_level() -> None:
    assert refusal(LEFT_OVER, Disruption.RESTART) == ""
    assert refusal(LEFT_OVER, Disruption.RELOAD) == "not applied: needs --allow restart"


@pytest.mark.parametrize("select", [(), ("PCM",), ("PCM004",)])
def test_no_level_and_no_other_code_ends_a_recent_one(select: tuple[str, ...]) -> None:
    assert refusal(RECENT, Disruption.FAILOVER, *select) == (
        "not applied: needs --select PCM005; this may be intentional: root set it on n2 3 min ago"
    )


def test_its_own_code_ends_it_within_the_level() -> None:
    assert refusal(RECENT, Disruption.RESTART, "SEC003,PCM005") == ""
    assert "needs --allow restart" in refusal(RECENT, Disruption.NONE, "PCM005")


def test_the_advice_for_a_stopped_fence_device_names_both_codes() -> None:
    device = RECENT._replace(cures=(CuredSymptom("FEN008", "it is stopped"),))
    assert "needs --select FEN008,RES022;" in refusal(device, Disruption.RESTART)
