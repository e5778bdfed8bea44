"""Compares what the loss of each node does before and after a change."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from functools import cache

from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.scheduler.plan.pacemaker import PacemakerPrediction
from hadoctor.scheduler.plan.pacemaker.simulated_cluster import without_maintenance_settings
from hadoctor.scheduler.verdict import Verdict
from hadoctor.scheduler.verdict.survive import Configuration
from hadoctor.syntax.element import Element

PresentState = Callable[[Verdict, Callable[[], Verdict], Pacemaker], Verdict]
"""Adds the faults of the running cluster to the verdict on a configuration. It also gets a function that
returns the verdict on the current configuration."""


def with_failover(
    prediction: PacemakerPrediction,
    old: Configuration,
    new: Configuration,
    simulate: Callable[[Configuration], Verdict],
    present_state: PresentState,
) -> PacemakerPrediction:
    """Returns the prediction with the verdict on the new configuration, and the failovers that it breaks."""
    old_verdict = cache(lambda: simulate(old))
    new_verdict = simulate(new)
    broken = broken_failovers(old, new, simulate, old_verdict, new_verdict)

    verdict = present_state(new_verdict, old_verdict, new.pacemaker)
    survived_before = None
    if not all(loss.survived for loss in verdict.losses):
        earlier = present_state(old_verdict(), old_verdict, old.pacemaker)
        survived_before = frozenset(loss.node for loss in earlier.losses if loss.survived)
    return prediction._replace(
        verdict=verdict,
        losses_survived_before=survived_before,
        broken_failovers=broken,
    )


def broken_failovers(
    old: Configuration,
    new: Configuration,
    simulate: Callable[[Configuration], Verdict],
    old_verdict: Callable[[], Verdict],
    new_verdict: Verdict,
) -> tuple[str, ...]:
    """Returns the nodes whose loss would leave resources down because of the change. A standby or
    maintenance neither counts as such a change, nor hides one."""
    old_pauses, new_pauses = (_pauses(side.pacemaker) for side in (old, new))
    broken: list[str] = []
    if new_pauses == old_pauses:
        broken += _broken_failovers(old_verdict, new_verdict, old.pacemaker)
    if new_pauses or old_pauses:
        broken += _broken_failovers(
            lambda: simulate(_without_pauses(old)), simulate(_without_pauses(new)), old.pacemaker
        )
    return tuple(sorted(set(broken)))


def _broken_failovers(
    old_verdict: Callable[[], Verdict], new_verdict: Verdict, old: Pacemaker
) -> Iterator[str]:
    """Yields the nodes whose loss was survived before, or now takes down further existing resources."""
    outages = {loss.node: loss for loss in new_verdict.losses if loss.has_outage}
    if not outages:
        return
    for before in old_verdict().losses:
        if before.node in outages and not before.unchecked:
            down = {entry.resource for entry in outages[before.node].down}
            down -= {entry.resource for entry in before.down}
            if before.survived or not down.isdisjoint(old.resources):
                yield before.node


def _pauses(pacemaker: Pacemaker) -> set[tuple[str, str | None]]:
    """Returns the settings for a standby or maintenance, each as its object and its name."""
    remaining = _settings(_resumed(pacemaker))
    return _settings(pacemaker.configuration) - remaining


def _settings(configuration: Element) -> set[tuple[str, str | None]]:
    return {
        (owner.id, pair.get("name"))
        for owner in configuration.walk()
        for nvset in owner.children
        for pair in nvset.all("nvpair")
    }


def _resumed(pacemaker: Pacemaker) -> Element:
    """Returns a copy of the configuration in which nothing is on standby or in maintenance."""
    copy = without_maintenance_settings(pacemaker.configuration)
    for nvset in (element for nodes in copy.all("nodes") for element in nodes.walk()):
        nvset.children = [
            pair
            for pair in nvset.children
            if not (pair.get("name") == "standby" and values.boolean(pair.get("value") or ""))
        ]
    return copy


def _without_pauses(configuration: Configuration) -> Configuration:
    pacemaker = configuration.pacemaker
    return configuration._replace(
        pacemaker=Pacemaker(_resumed(pacemaker), pacemaker.target, notation="cib")
    )
