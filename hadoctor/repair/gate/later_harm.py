"""Finds what a new configuration makes worse without any effect now: new errors, and broken failovers."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from functools import cache, partial
from typing import TYPE_CHECKING

from hadoctor.diagnosis.stop.loss import objections_to_loss
from hadoctor.engine.withholding import places_of, withheld_values
from hadoctor.finding import Reported, Severity
from hadoctor.phrase import either
from hadoctor.repair.gate.prediction import Risk
from hadoctor.repair.work.step import Harm
from hadoctor.scheduler.plan.pacemaker.failover import broken_failovers
from hadoctor.scheduler.verdict.survive import Configuration, simulate_losses

if TYPE_CHECKING:
    from hadoctor.collect.remote.route import SshRoute


def new_error_risks(added: Iterable[Reported]) -> Iterator[Risk]:
    errors = [reported for reported in added if reported.severity is Severity.ERROR]
    withheld = withheld_values(places_of(errors))
    for reported in errors:
        at = reported.finding.at
        text = (
            f"new error {reported.code} in {at.source.name}:{at.line}: {reported.finding.message}"
        )
        yield Risk(
            withheld.mask(text), needs_person=True, subjects=(reported.code,), excuses=reported.code
        )


def failover_risks(
    old: Configuration, new: Configuration, route: SshRoute | None
) -> Iterator[Risk]:
    simulate = partial(simulate_losses, judge=objections_to_loss, route=route)
    verdict = simulate(new)
    if nodes := broken_failovers(old, new, simulate, cache(lambda: simulate(old)), verdict):
        text = f"this will break failover: resources would stay down if {either(nodes)} failed"
        yield Risk(text, needs_person=True, harm=Harm.OUTAGE, subjects=nodes)
    elif verdict.unchecked and not simulate(old).unchecked:
        text = f"failover with the new configuration was not checked: {verdict.unchecked}"
        yield Risk(text, needs_person=True, subjects=("failover",))
