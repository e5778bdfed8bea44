"""Plans the repairs and procedures of one node, in the order of their urgency."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Callable, Iterable, Iterator, Mapping
from importlib import import_module
from typing import Any, NamedTuple

from hadoctor.collect.probe.machine import Machine
from hadoctor.collect.probe.systemd import show
from hadoctor.collect.probe.tasks import changed_since, monotonic_origin
from hadoctor.collect.probe.world import World
from hadoctor.defect import STOPS, Intent
from hadoctor.diagnosis.graph import current, deliberate
from hadoctor.engine import Report
from hadoctor.engine import Report as OutcomeReport
from hadoctor.engine.judge import describe
from hadoctor.facts import Facts, Unknown
from hadoctor.facts.node.changes import Changes
from hadoctor.facts.node.files import PAUSE_HA, Proxmox
from hadoctor.facts.node.gaps import timed_out
from hadoctor.facts.node.services import Services
from hadoctor.facts.node.wording import ago
from hadoctor.finding import Reported, Severity
from hadoctor.repair.disk import RefusedError
from hadoctor.repair.executor import Listed, listed
from hadoctor.repair.journal import Entry, Journal, Unreadable
from hadoctor.repair.procedure import (
    Context,
    Maker,
    Procedure,
    Turn,
    by_hand,
    conditional,
    shared,
    written_out,
)
from hadoctor.repair.step import Repair
from hadoctor.target import Targets
from hadoctor.thing import Thing

MODULES = "host firewall clock services fencing corosync_conf network daemons cib quorum".split()
"""The modules that plan repairs and procedures. Later repairs may depend on earlier ones."""


class Plan(NamedTuple):
    repairs: tuple[Repair, ...]
    procedures: tuple[Procedure, ...]
    broken: tuple[str, ...] = ()
    """Planning functions that raised an exception: bugs in hadoctor."""
    intents: Mapping[tuple[str, tuple[Thing, ...]], str] = {}
    """By the key of a symptom that a person may have caused on purpose: who did that, and when."""


def makers() -> Iterator[Maker]:
    for name in MODULES:
        module = import_module(f"hadoctor.repair.planners.{name}")
        yield from (one for one in vars(module).values() if isinstance(one, Maker))


def plan_node(
    report: Report,
    facts: Facts,
    world: World,
    targets: Targets,
    shown: Callable[[Reported], bool] = lambda one: one.severity > Severity.INFO,
) -> Plan:
    """Repairs and procedures for the findings, in the order of MODULES.

    `report` names the cause of each consequence (`diagnosis.run`). A consequence gets no
    repair of its own: it disappears with its cause, or is planned for when the cause is gone.
    `shown`: whether the user sees a finding; the others get no repair, but can prevent one.
    """
    repairs: list[Repair] = []
    procedures: list[Procedure] = []
    broken: list[str] = []
    files = shared(facts)
    early = report.upgrade.preparations if report.upgrade else ()
    for maker in makers():
        every = tuple(reported for reported in report.findings if reported.within(maker.codes))
        given = (r for r in early if r.within(maker.codes)) if maker.upgrade else every
        found = tuple(r for r in given if shown(r) and not r.follows_from)
        arguments = _arguments(maker, facts)
        if not found or arguments is None:
            continue
        try:
            for one in maker.make(Context(found, every, world, targets), **arguments):
                if isinstance(one, Procedure):
                    procedures.append(one)
                elif procedure := by_hand(one, files):
                    procedures.append(procedure)
                elif one.steps:
                    repairs.append(one)
        except Exception as error:  # one broken function must not stop the others
            broken.append(f"{'/'.join(maker.codes)}: {describe(error)}")
    if facts.get(Proxmox) == Proxmox(present=True):
        procedures = [with_ha_paused(procedure) for procedure in procedures]
    intents = {
        (reported.code, reported.finding.about): intent_of_finding(reported, facts)
        for reported in report.findings
    }
    return Plan(tuple(repairs), _merged(procedures), tuple(broken), intents)


def _merged(procedures: list[Procedure]) -> tuple[Procedure, ...]:
    """Several findings can lead to the same commands, e.g. each chain of firewalld's panic mode."""
    merged: dict[tuple[str, ...], Procedure] = {}
    for procedure in procedures:
        key = (
            procedure.title,
            procedure.why,
            *(line for line in procedure.lines if line.startswith(("$", " "))),
        )
        first = merged.setdefault(key, procedure)
        more = tuple(symptom for symptom in procedure.cures if symptom not in first.cures)
        merged[key] = first._replace(cures=first.cures + more)
    return tuple(merged.values())


def _arguments(maker: Maker, facts: Facts) -> dict[str, Any] | None:
    found = {name: facts.get(kind) for name, kind in maker.needs.items()}
    missing = {name for name, fact in found.items() if isinstance(fact, Unknown)}
    return None if missing - maker.optional else found


# Protects procedures from the HA watchdog of Proxmox VE, which resets a node without quorum.

_STOPS = re.compile(r"\b(?:stop|restart) (?:pacemaker )?corosync(?![\w-])|corosync-cfgtool -H")


def with_ha_paused(procedure: Procedure) -> Procedure:
    """Applied to every procedure, so that none can forget it. One that stops corosync is not safe to
    paste there: its commands lose their `$`."""
    if not any(map(_STOPS.search, procedure.lines)):
        return procedure
    lines = (
        f"Before corosync stops, {PAUSE_HA}.",
        *(re.sub(r"^\$ ", "  ", line) for line in procedure.lines),
        "When all nodes have quorum again, start pve-ha-crm and pve-ha-lrm on them.",
    )
    return procedure._replace(lines=lines)


# What a person may have set on purpose. hadoctor ends it unasked only if it is older than a day.


def intent_of_finding(reported: Reported, facts: Facts) -> str:
    """Who set what a finding is about, and when. Empty if it is a fault, or left over."""
    changes = facts.get(Changes)
    for intent in reported.finding.intents:
        if intent in STOPS.values():
            return intent_of_stop(facts)
        if isinstance(changes, Unknown) or not changes.left_over(intent):
            return _setting(intent, changes)
    return ""


def intent_of_stop(facts: Facts) -> str:
    """The same for an orderly stop of corosync or Pacemaker on this node."""
    changes, services = facts.get(Changes), facts.get(Services)
    for name, stop in STOPS.items():
        if isinstance(changes, Unknown):
            unit = None if isinstance(services, Unknown) else services.get(name)
            if timed_out(changes) and unit and unit.active == "inactive" and not unit.gave_up:
                return f"it is not known whether {stop.state} was stopped on purpose"
        elif (origin := changes.origin(stop)) and not changes.left_over(stop):
            return f"{stop.state} was stopped in an orderly way {ago(changes.now - origin.time)}"
    return ""


def _setting(intent: Intent, changes: Changes | Unknown) -> str:
    if isinstance(changes, Unknown) or not (origin := changes.origin(intent)):
        return "it is not known who set it or when"
    when = ago(changes.now - origin.time) + ("" if origin.exact else " or earlier")
    where = f" on {origin.node}" if origin.node else ""
    return f"{origin.user or 'somebody'} set it{where} {when}"


class _Rank(NamedTuple):
    waits: bool
    """Whether it is only about the configuration or the past."""
    place: int
    chosen: bool = False
    """Whether it is probably on purpose, and not the most urgent error either."""


def by_urgency(planned: Plan, report: OutcomeReport, *, selected: bool = False) -> Plan:
    """Repairs keep their order, because later ones may depend on earlier ones. `selected`: the user
    asked for these, so none is postponed."""
    groups = [cause.findings for cause in report.causes]
    groups += ((reported,) for reported in report.findings if reported.severity is Severity.INFO)
    # The user has asked for an upgrade, and so no longer wants the settings that it makes obsolete.
    outdated = (
        {preparation.code for preparation in report.upgrade.preparations}
        if report.upgrade
        else set()
    )
    ranks: dict[object, _Rank] = {}
    for place, group in enumerate(groups):
        waits = group[0].severity is Severity.INFO or not current(group)
        chosen = deliberate(group[0]) and (place > 0 or group[0].severity < Severity.ERROR)
        chosen = chosen and group[0].code not in outdated
        for one in group:
            ranks.setdefault((one.code, one.finding.about), _Rank(waits, place, chosen))
    broken = any(not rank.waits for rank in ranks.values())

    def rank(of: Repair | Procedure) -> _Rank:
        last = _Rank(False, len(ranks))
        return min((ranks.get(symptom.key, last) for symptom in of.cures), default=last)

    repaired = min(map(rank, planned.repairs), default=_Rank(False, -1))

    def turn(procedure: Procedure) -> Turn:
        own = rank(procedure)
        if own.waits and (broken or own.chosen) and not selected:
            return Turn.LATER
        return Turn.FIRST if own < repaired else Turn.AFTER

    ordered = sorted(planned.procedures, key=rank)
    return planned._replace(procedures=tuple(one._replace(turn=turn(one)) for one in ordered))


PLACES = (
    "/etc",
    "/lib/systemd/system",
    "/run/systemd/system",
    "/usr/lib/ocf",
    "/var/lib/dpkg",
    "/var/lib/pacemaker/cib",
    "/var/lib/rpm",
)
"""Folders in which a change may help a repair to succeed: settings, units, agents, packages, resources."""
_START = ("InactiveExitTimestampMonotonic", "ActiveEnterTimestampMonotonic")
"""When systemd last tried to start a unit, and when it last succeeded: microseconds since boot."""
_AFTERMATH = 5.0
"""Seconds during which daemons may still write because of the repair itself."""


def without_failed(planned: Plan, journal: Journal) -> Plan:
    """The plan for this node, with a procedure instead of each repair that has failed before."""
    with contextlib.suppress(RefusedError):  # an ordinary user may see the plan, too
        return without_failures(planned, listed(journal), Machine())
    return planned


def without_failures(planned: Plan, journal: Iterable[Listed | Unreadable], world: World) -> Plan:
    """The same for any node."""
    latest = {one.entry.title: one for one in journal if isinstance(one, Listed)}
    kept, left = [], []
    for repair in planned.repairs:
        one = latest.get(repair.title)
        if one and one.failed_at is not None and _unchanged(world, one.failed_at, _AFTERMATH):
            left.append(_procedure(repair, one.entry))
        else:
            kept.append(repair)
    return planned._replace(repairs=tuple(kept), procedures=(*left, *planned.procedures))


def _procedure(repair: Repair, entry: Entry) -> Procedure:
    return Procedure(
        repair.title,
        repair.cures,
        f"it failed before and nothing has changed since: {entry.why}",
        ("Find and fix the cause. Then:", *conditional(written_out(repair))),
    )


def unchanged_since_failed_start(world: World, name: str) -> bool:
    """Returns whether the last start of a service failed, no matter who started it, and nothing has changed
    since."""
    unit = f"{name}.service"
    shown = show(world, [unit], _START)
    if isinstance(shown, Unknown) or unit not in shown:
        return False
    tried, active = (int(shown[unit].get(key) or 0) / 1e6 for key in _START)
    if tried <= active:
        return False
    origin = world.on_node(monotonic_origin)
    return not isinstance(origin, Unknown) and _unchanged(world, origin + tried, 0.0)


def _unchanged(world: World, moment: float, aftermath: float) -> bool:
    """Also if that is not known: a repair that has failed is only repeated for a reason."""
    return world.on_node(changed_since, PLACES, moment, aftermath) is not True
