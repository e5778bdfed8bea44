"""A repair has helped if its finding disappears and does not come back, and no error is new."""

from __future__ import annotations

from itertools import chain, repeat

from hadoctor.engine import Broken, Change, Report, Skipped, Upgrade
from hadoctor.finding import Edit, Finding, Fix, Reported, Severity
from hadoctor.repair.verify.verification import why_unresolved
from hadoctor.repair.work.step import CuredSymptom
from hadoctor.source import Source
from hadoctor.target import DEFAULT_TARGETS
from hadoctor.thing import file
from tests.repair.fake_clock import fake_clock  # noqa: F401 a fixture
from tests.repair.tables import assert_reason, table

AT = Source("x", b"x").whole
CURE = CuredSymptom("SEC003", "everybody may read the key", (file("/a"),))


def found(code="SEC003", path="/a", message=CURE.message, severity=Severity.ERROR) -> Reported:
    return Reported(code, code, severity, Finding(message, AT, about=(file(path),)))


def report(*findings: Reported) -> Report:
    return Report("", DEFAULT_TARGETS, (), findings, (), (), 0, 0, (), frozenset({"SEC003"}))


OPEN = found()
FAULTY, WELL = report(OPEN), report()
UNCHECKED = WELL._replace(checked=frozenset())
SKIPPED = Skipped("SEC003", "", "the key cannot be read", "n1")
CRASH = Broken("SEC003", "", "KeyError", "n1")
NO_TIME = CuredSymptom("TIM007", "")
REMARK = found(severity=Severity.INFO)
STILL = "still found: SEC003"


@table("before, cures, after, expected", {
    "the finding is gone": (FAULTY, [CURE], WELL, ""),
    "it is still there": (FAULTY, [CURE], FAULTY, STILL),
    "it is there in other words": (FAULTY, [CURE], report(found(message="other")), STILL),
    "it is only a warning now": (FAULTY, [CURE], report(found(severity=Severity.WARNING)), STILL),
    "it is only a remark now": (FAULTY, [CURE], report(REMARK), ""),
    "it was a remark, and still is": (report(REMARK), [CURE], report(REMARK), STILL),
    "it was not in the earlier report": (WELL, [CURE], FAULTY, STILL),
    "the same rule about another file remains":
        (report(OPEN, found(path="/b")), [CURE], report(found(path="/b")), ""),
    "one of two equal findings was to go, and has": (report(OPEN, OPEN), [CURE], FAULTY, ""),
    "one of two was to go, but both remain": (report(OPEN, OPEN), [CURE], report(OPEN, OPEN), STILL),
    "both were to go, and have": (report(OPEN, OPEN), [CURE, CURE], WELL, ""),
    "both were to go, but one remains": (report(OPEN, OPEN), [CURE, CURE], FAULTY, STILL),
    "a new error": (FAULTY, [CURE], report(found("RUN002")), "new error: RUN002"),
    "a new warning": (FAULTY, [CURE], report(found("RUN002", severity=Severity.WARNING)), ""),
    "an old error": (report(OPEN, found("RUN002")), [CURE], report(found("RUN002")), ""),
    "the rule was skipped":
        (FAULTY, [CURE], UNCHECKED._replace(skipped=(SKIPPED,)),
         "SEC003 could not be checked afterwards: the key cannot be read"),
    "it was skipped for one input only": (FAULTY, [CURE], WELL._replace(skipped=(SKIPPED,)), ""),
    "it has skipped one place only":
        (FAULTY, [CURE], UNCHECKED._replace(skipped=(SKIPPED._replace(at=AT),)), ""),
    "another rule was skipped":
        (FAULTY, [CURE], UNCHECKED._replace(skipped=(SKIPPED._replace(code="RUN002"),)), ""),
    "a time source works": (WELL, [NO_TIME], WELL, ""),
    "the time service has died":
        (WELL, [NO_TIME], report(found("TIM005", severity=Severity.WARNING)), "still found: TIM005"),
    "it has died in a repair that cures more":
        (FAULTY, [CURE, NO_TIME], report(found("TIM005", severity=Severity.WARNING)), "still found: TIM005"),
    "it works, and another warning is new":
        (WELL, [NO_TIME], report(found("RUN002", severity=Severity.WARNING)), ""),
    "it works, and another rule was skipped": (WELL, [NO_TIME], WELL._replace(skipped=(SKIPPED,)), ""),
    "it has only just started":
        (WELL, [NO_TIME], WELL._replace(skipped=(SKIPPED._replace(code="TIM007", at=AT),)), "TIM007 could"),
    "the rule no longer applies": (FAULTY, [CURE], UNCHECKED, ""),
    "the rule has crashed":
        (FAULTY, [CURE], WELL._replace(broken=(CRASH,)), "SEC003 could not be checked afterwards: KeyError"),
    "another rule has crashed": (FAULTY, [CURE], WELL._replace(broken=(CRASH._replace(code="RUN002"),)), ""),
})  # fmt: skip
def test_the_reports_before_and_after(before, cures, after, expected):
    assert_reason(why_unresolved(cures, before, lambda: after, 0.0), expected)


@table("looks, limit, expected", {
    "well twice": ([WELL, WELL], 0.0, ""),
    "no time to get well": ([FAULTY], 0.0, STILL),
    "the fault comes back at once": ([WELL, FAULTY], 0.0, STILL),
    "well twice in a row, in the end": ([FAULTY, WELL, FAULTY, WELL, WELL], 60.0, ""),
})  # fmt: skip
def test_all_must_be_well_twice_in_a_row(looks, limit, expected):
    answers = iter(looks)
    assert_reason(why_unresolved([CURE], FAULTY, lambda: next(answers), limit), expected)
    assert next(answers, None) is None


@table("reacts_for, looks, expected", {
    "the reaction brings the fault back": (30, [WELL] * 4 + [FAULTY], STILL),
    "without a reaction, two looks are enough": (0, [WELL] * 4 + [FAULTY], ""),
    "the reaction ends well": (30, [WELL], ""),
    "the reaction outlasts the limit": (9999, [WELL], ""),
    "the fault comes back right at the limit": (9999, [WELL] * 13 + [FAULTY], STILL),
})  # fmt: skip
def test_a_look_does_not_count_while_the_cluster_reacts(reacts_for, looks, expected, clock):
    answers = chain(looks, repeat(looks[-1]))
    why = why_unresolved(
        [CURE], FAULTY, lambda: next(answers), 60.0, lambda: clock.elapsed < reacts_for
    )
    assert_reason(why, expected)


@table("reacts_for, well_after, options, expected", {
    "a patient wait outlasts the reaction": (200, 150, {"is_patient": True}, ""),
    "any other ends at its limit": (200, 150, {}, STILL),
    "a patient one too, if nothing happens": (0, 150, {"is_patient": True}, STILL),
    "a hopeless one ends at once": (0, 20, {"is_hopeless": lambda: True}, STILL),
    "but not while the cluster reacts": (30, 20, {"is_hopeless": lambda: True}, ""),
})  # fmt: skip
def test_how_long_a_finding_may_take_to_go(reacts_for, well_after, options, expected, clock):
    def diagnose() -> Report:
        return FAULTY if clock.elapsed < well_after else WELL

    def is_reacting() -> bool:
        return clock.elapsed < reacts_for

    assert_reason(why_unresolved([CURE], FAULTY, diagnose, 60.0, is_reacting, **options), expected)


FIXABLE = OPEN._replace(finding=OPEN.finding._replace(fix=Fix("close it", (Edit(AT, "y"),))))


def before_upgrade(*future: Reported, now: tuple[Reported, ...] = ()) -> Report:
    changes = tuple(Change(reported, can_precede_upgrade=True) for reported in future)
    return report(*now)._replace(upgrade=Upgrade("debian13", changes, (), (), False, 0))


@table("before, after, expected", {
    "the next release accepts the file": (before_upgrade(FIXABLE), before_upgrade(), ""),
    "the next release still rejects it": (before_upgrade(FIXABLE), before_upgrade(FIXABLE), STILL),
    "only this release objects": (before_upgrade(FIXABLE), before_upgrade(now=(OPEN,)), ""),
    "one of two preparations is made":
        (before_upgrade(FIXABLE, FIXABLE._replace()), before_upgrade(FIXABLE), ""),
    "another change for the next release remains":
        (before_upgrade(FIXABLE), before_upgrade(found("RUN002")), ""),
    "a new error in this release":
        (before_upgrade(FIXABLE), before_upgrade(now=(found("RUN002"),)), "new error: RUN002"),
    "an ordinary repair is judged by this release":
        (before_upgrade(now=(OPEN,)), before_upgrade(now=(OPEN,)), STILL),
})  # fmt: skip
def test_a_preparation_for_an_upgrade(before, after, expected):
    assert_reason(why_unresolved([CURE], before, lambda: after, 0.0), expected)
