"""A repair has helped if its finding disappears and does not come back."""

from __future__ import annotations

import pytest

from hadoctor.engine import Report
from hadoctor.engine.registry import select_rules
from hadoctor.engine.run import run
from hadoctor.finding import Finding, Reported, Severity
from hadoctor.repair import status as module
from hadoctor.repair.health import why_unresolved
from hadoctor.repair.step import CuredSymptom, Repair
from hadoctor.source import Source

OPEN = "everybody may read the key"
REPAIR = Repair("close it", (CuredSymptom("SEC003", OPEN),), (), settle=0.0)


TWICE = REPAIR._replace(cures=REPAIR.cures * 2)


def proof(repair: Repair, before: Report, *how) -> str:
    diagnose, *reacting = how
    return why_unresolved(repair.cures, before, diagnose, repair.settle, *reacting)


def report(*found: tuple[str, str]) -> Report:
    at = Source("x", b"x").whole
    reported = tuple(
        Reported(code, code, Severity.ERROR, Finding(message, at)) for code, message in found
    )
    empty = run([], select_rules((), ()))
    return empty._replace(findings=reported, checked=frozenset({"SEC003"}))


FAULTY, WELL = report(("SEC003", OPEN)), report()
OTHER = report(("RUN002", "no quorum"))


@pytest.mark.parametrize(
    ("looks", "settle", "why"),
    [
        ([WELL, WELL], 0.0, ""),
        ([FAULTY], 0.0, "still found: SEC003"),
        ([WELL, FAULTY], 0.0, "still found: SEC003"),
        ([FAULTY, WELL, FAULTY, WELL, WELL], 60.0, ""),
        ([OTHER], 0.0, "new error: RUN002"),
        ([WELL._replace(checked=frozenset())] * 2, 0.0, ""),
    ],
)
def test_proof(
    looks: list[Report], settle: float, why: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(module, "PAUSE", 0.0)
    answers = iter(looks)
    found = proof(REPAIR._replace(settle=settle), FAULTY, lambda: next(answers))
    assert found.startswith(why) if why else not found
    assert next(answers, None) is None


def test_what_the_cluster_does_is_waited_for(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(module, "PAUSE", 0.0)
    work = iter([True, True, False, False])
    started = REPAIR._replace(settle=60.0)
    assert proof(started, FAULTY, lambda: WELL, lambda: next(work)) == ""
    assert next(work, None) is None


@pytest.mark.parametrize(
    ("repair", "left", "why"),
    [(REPAIR, 1, ""), (REPAIR, 2, "still found"), (TWICE, 0, ""), (TWICE, 1, "still found")],
)
def test_another_file_may_have_the_same_message(
    repair: Repair, left: int, why: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(module, "PAUSE", 0.0)
    before, after = report(*[("SEC003", OPEN)] * 2), report(*[("SEC003", OPEN)] * left)
    assert proof(repair, before, lambda: after)[: len("still found")] == why
