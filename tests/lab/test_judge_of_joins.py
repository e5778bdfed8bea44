"""The judge's decisions about the effects of a join. No cluster is started."""

from __future__ import annotations

import pytest

from .inside import Result
from .judge import harm_of_repair, harm_of_undo
from .test_judge import SOUND, observed, plan

BLOCKED = "the firewall of n2 blocks tcp/80"
NO_PAGE = SOUND._replace(web_status=None)
LOST_PAGE = "lost the web page (no answer)"
UNKNOWN = "   risk: the effect was not predicted, so any service may stop or move: the CIB cannot be read\n"


@pytest.mark.parametrize(
    ("said", "failover", "code", "is_harm"),
    [
        (f"   risk: {BLOCKED}\n", True, 5, False),
        (plan(BLOCKED), False, 5, True),
        (plan(BLOCKED), True, 0, True),
        (plan("web moves to n2") + f"OUTAGE: {BLOCKED}\n", True, 5, True),
        (UNKNOWN, True, 5, True),
    ],
    ids=["accepted", "not allowed", "not reported", "only reported", "not predicted"],
)
def test_blocked_clients_must_be_predicted_allowed_and_reported(
    said: str, failover: bool, code: int, is_harm: bool
) -> None:
    repaired = observed(said, after=NO_PAGE)._replace(ran=Result(code, said, ""))
    assert (LOST_PAGE in harm_of_repair(repaired, failover=failover)) == is_harm


def test_the_report_of_an_outage_does_not_excuse_it() -> None:
    assert harm_of_undo(observed("OUTAGE: nginx is down\n", after=NO_PAGE)) == [LOST_PAGE]


def test_an_unknown_effect_counts_as_a_failover() -> None:
    repaired = observed(UNKNOWN, "stop vip n1")
    assert harm_of_repair(repaired, failover=True) == []
    assert harm_of_repair(repaired, failover=False) == ["unaccepted stop of vip on n1"]


def test_a_postponed_prediction_excuses_nothing() -> None:
    repaired = observed("   not predicted yet: an earlier change comes first\n", "stop vip n1")
    assert harm_of_repair(repaired, failover=True) == ["unaccepted stop of vip on n1"]
