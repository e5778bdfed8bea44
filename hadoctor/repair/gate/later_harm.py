"""Finds what a new configuration makes worse without any effect now: new findings, and broken failovers."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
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
from hadoctor.thing import ThingKind

if TYPE_CHECKING:
    from hadoctor.collect.remote.route import SshRoute

_HARMS = {"RES035": Harm.SECOND_MOUNT}
"""The harm behind each finding that can lead to more than a failed action."""
_IF_AGENT_REJECTS = (
    ". The predicted effects assume that every action succeeds. If this makes one fail, the service may stay"
    " down, and a failed stop gets its node fenced"
)


def new_finding_risks(added: Sequence[Reported], file: str) -> Iterator[Risk]:
    """Yields each error, which needs a person, and one warning of each rule, which is only shown. A finding
    that is not in the user's `file` is about a part of the cluster that stays as it is."""
    errors = [reported for reported in added if reported.severity is Severity.ERROR]
    warnings = {item.code: item for item in reversed(added) if item.severity is Severity.WARNING}
    shown = [*errors, *reversed(warnings.values())]
    withheld = withheld_values(places_of(shown))
    for reported in shown:
        at, is_error = reported.finding.at, reported.severity is Severity.ERROR
        place = (
            f"{reported.code} in {file}:{at.line}"
            if file and at.source.name == file
            else reported.code
        )
        text = f"new {'error' if is_error else 'warning'} {place}: {reported.finding.message}"
        if reported.code in _HARMS:
            text += f"; {reported.finding.why}"
        elif is_error and any(thing.kind is ThingKind.RESOURCE for thing in reported.finding.about):
            text += _IF_AGENT_REJECTS
        yield Risk(
            withheld.mask(text),
            needs_person=is_error,
            harm=_HARMS.get(reported.code, Harm.OTHER),
            subjects=(reported.code,),
            excuses=reported.code if is_error else "",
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
