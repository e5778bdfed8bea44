"""Plans the repairs of one node, which hadoctor carries out, and its procedures, which are instructions
for a human."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Callable, Iterable, Iterator, Mapping
from importlib import import_module
from typing import Any, NamedTuple

from hadoctor.collect.probe.machine import Machine
from hadoctor.collect.probe.systemd import show_units
from hadoctor.collect.probe.tasks import changed_since, monotonic_origin
from hadoctor.collect.probe.world import World
from hadoctor.defect import STOP_INTENTS, Intent
from hadoctor.diagnosis.graph import is_current_problem, may_be_deliberate
from hadoctor.engine import Report
from hadoctor.engine.apply_rule import describe_exception
from hadoctor.facts import Facts, Unknown
from hadoctor.facts.node.changes import Changes
from hadoctor.facts.node.files import PAUSE_HA, Proxmox
from hadoctor.facts.node.gaps import timed_out
from hadoctor.facts.node.services import Services
from hadoctor.facts.node.wording import ago
from hadoctor.finding import Reported, Severity
from hadoctor.repair.disk import RefusedError
from hadoctor.repair.executor import EntryInfo, list_entries
from hadoctor.repair.journal import Journal, JournalEntry, Unreadable
from hadoctor.repair.procedure import (
    Context,
    Planner,
    Procedure,
    Urgency,
    manual_edit,
    repair_lines,
    shared_files,
    without_prompt,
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
    """By a finding's code and subjects: who caused it and when; empty unless it may be on purpose."""


def all_planners() -> Iterator[Planner]:
    for name in MODULES:
        module = import_module(f"hadoctor.repair.planners.{name}")
        yield from (value for value in vars(module).values() if isinstance(value, Planner))


def plan_node(
    report: Report,
    facts: Facts,
    world: World,
    targets: Targets,
    is_shown: Callable[[Reported], bool] = lambda reported: reported.severity > Severity.INFO,
) -> Plan:
    """Plans repairs and procedures for the findings, in the order of MODULES.

    `report` says which findings follow from others. Such a consequence gets no repair: it disappears with
    its cause, or is planned when the cause is gone. `is_shown` says whether the user sees a finding; hidden
    findings get no repair, but can prevent one."""
    repairs: list[Repair] = []
    procedures: list[Procedure] = []
    broken: list[str] = []
    files = shared_files(facts)
    preparations = report.upgrade.preparations if report.upgrade else ()
    for planner in all_planners():
        matching = tuple(reported for reported in report.findings if reported.within(planner.codes))
        candidates = (
            (prep for prep in preparations if prep.within(planner.codes))
            if planner.upgrade
            else matching
        )
        causes = tuple(cause for cause in candidates if is_shown(cause) and not cause.follows_from)
        arguments = _arguments(planner, facts)
        if not causes or arguments is None:
            continue
        try:
            for item in planner.make(Context(causes, matching, world, targets), **arguments):
                if isinstance(item, Procedure):
                    procedures.append(item)
                elif procedure := manual_edit(item, files):
                    procedures.append(procedure)
                elif item.steps:
                    repairs.append(item)
        except Exception as error:  # one broken function must not stop the others
            broken.append(f"{'/'.join(planner.codes)}: {describe_exception(error)}")
    if facts.get(Proxmox) == Proxmox(present=True):
        procedures = [with_ha_paused(procedure) for procedure in procedures]
    intents = {
        (reported.code, reported.finding.about): intent_of_finding(reported, facts)
        for reported in report.findings
    }
    return Plan(tuple(repairs), _merge_duplicates(procedures), tuple(broken), intents)


def _merge_duplicates(procedures: list[Procedure]) -> tuple[Procedure, ...]:
    """Merges procedures with the same commands, e.g. those for each chain of firewalld's panic mode."""
    merged: dict[tuple[str, ...], Procedure] = {}
    for procedure in procedures:
        key = (
            procedure.title,
            procedure.why,
            *(line for line in procedure.lines if line.startswith(("$", " "))),
        )
        first = merged.setdefault(key, procedure)
        new_cures = tuple(symptom for symptom in procedure.cures if symptom not in first.cures)
        merged[key] = first._replace(cures=first.cures + new_cures)
    return tuple(merged.values())


def _arguments(planner: Planner, facts: Facts) -> dict[str, Any] | None:
    arguments = {name: facts.get(kind) for name, kind in planner.needs.items()}
    missing = {name for name, fact in arguments.items() if isinstance(fact, Unknown)}
    return None if missing - planner.optional else arguments


_STOP_LINE = re.compile(r"\b(?:stop|restart) (?:pacemaker )?corosync(?![\w-])|corosync-cfgtool -H")


def with_ha_paused(procedure: Procedure) -> Procedure:
    """Pauses the HA manager of Proxmox VE in a procedure that stops corosync, as its watchdog resets a node
    without quorum. The commands lose their `$` prompt, which would mark them as safe to paste."""
    if not any(map(_STOP_LINE.search, procedure.lines)):
        return procedure
    lines = (
        f"Before corosync stops, {PAUSE_HA}.",
        *(re.sub(r"^\$ ", "  ", line) for line in procedure.lines),
        "When all nodes have quorum again, start pve-ha-crm and pve-ha-lrm on them.",
    )
    return procedure._replace(lines=lines)


def intent_of_finding(reported: Reported, facts: Facts) -> str:
    """Returns who set what a finding is about, and when. Empty if it is a fault or a forgotten setting."""
    changes = facts.get(Changes)
    for intent in reported.finding.intents:
        if intent in STOP_INTENTS.values():
            return intent_of_stop(facts)
        if isinstance(changes, Unknown) or not changes.is_forgotten(intent):
            return _who_set(intent, changes)
    return ""


def intent_of_stop(facts: Facts) -> str:
    """Returns a note if corosync or Pacemaker may have been stopped on purpose on this node."""
    changes, services = facts.get(Changes), facts.get(Services)
    for name, stop in STOP_INTENTS.items():
        if isinstance(changes, Unknown):
            unit = None if isinstance(services, Unknown) else services.get(name)
            if (
                timed_out(changes)
                and unit
                and unit.active_state == "inactive"
                and not unit.exited_fatally
            ):
                return f"it is not known whether {stop.state} was stopped on purpose"
        elif (origin := changes.origin(stop)) and not changes.is_forgotten(stop):
            return f"{stop.state} was stopped in an orderly way {ago(changes.now - origin.time)}"
    return ""


def _who_set(intent: Intent, changes: Changes | Unknown) -> str:
    if isinstance(changes, Unknown) or not (origin := changes.origin(intent)):
        return "it is not known who set it or when"
    when = ago(changes.now - origin.time) + ("" if origin.is_exact else " or earlier")
    where = f" on {origin.node}" if origin.node else ""
    return f"{origin.user or 'somebody'} set it{where} {when}"


class _Rank(NamedTuple):
    can_wait: bool
    """Whether the finding can wait, as it is only about the configuration or the past."""
    place: int  # the position of its cause in the report
    deliberate: bool = False
    """Whether the setting is probably intentional, and not the most urgent error either."""


def sort_by_urgency(planned: Plan, report: Report, *, selected: bool = False) -> Plan:
    """Sorts the procedures by urgency. Repairs keep their order, as later ones may depend on earlier ones.
    `selected` means that the user asked for these rules, so nothing is postponed."""
    groups = [cause.findings for cause in report.causes]
    groups += ((reported,) for reported in report.findings if reported.severity is Severity.INFO)
    # The user has asked for an upgrade, and so no longer wants the settings that it makes obsolete.
    outdated = {prep.code for prep in report.upgrade.preparations} if report.upgrade else set()
    ranks: dict[object, _Rank] = {}
    for place, group in enumerate(groups):
        can_wait = group[0].severity is Severity.INFO or not is_current_problem(group)
        top_error = place == 0 and group[0].severity >= Severity.ERROR
        deliberate = may_be_deliberate(group[0]) and not top_error and group[0].code not in outdated
        for finding in group:
            ranks.setdefault(
                (finding.code, finding.finding.about), _Rank(can_wait, place, deliberate)
            )
    has_current_problem = any(not urgency.can_wait for urgency in ranks.values())

    def rank(item: Repair | Procedure) -> _Rank:
        last = _Rank(False, len(ranks))
        return min((ranks.get(symptom.key, last) for symptom in item.cures), default=last)

    repaired = min(map(rank, planned.repairs), default=_Rank(False, -1))

    def urgency_of(procedure: Procedure) -> Urgency:
        urgency = rank(procedure)
        if urgency.can_wait and (has_current_problem or urgency.deliberate) and not selected:
            return Urgency.LATER
        return Urgency.FIRST if urgency < repaired else Urgency.AFTER

    ordered = sorted(planned.procedures, key=rank)
    return planned._replace(
        procedures=tuple(item._replace(urgency=urgency_of(item)) for item in ordered)
    )


CONFIG_FOLDERS = (
    "/etc",
    "/lib/systemd/system",
    "/run/systemd/system",
    "/usr/lib/ocf",
    "/var/lib/dpkg",
    "/var/lib/pacemaker/cib",
    "/var/lib/rpm",
)
"""Folders in which a change may help a repair to succeed: settings, units, agents, packages, resources."""
_START_TIMES = ("InactiveExitTimestampMonotonic", "ActiveEnterTimestampMonotonic")
"""When systemd last tried to start a unit, and when it last succeeded: microseconds since boot."""
_AFTERMATH = 5.0
"""Seconds during which daemons may still write because of the repair itself."""


def defer_failed_here(planned: Plan, journal: Journal) -> Plan:
    with contextlib.suppress(RefusedError):  # an ordinary user may see the plan, too
        return defer_failed(planned, list_entries(journal), Machine())
    return planned


def defer_failed(planned: Plan, journal: Iterable[EntryInfo | Unreadable], world: World) -> Plan:
    """Replaces each repair with a procedure if it has failed before and nothing has changed since."""
    latest = {item.entry.title: item for item in journal if isinstance(item, EntryInfo)}
    kept, manual = [], []
    for repair in planned.repairs:
        last = latest.get(repair.title)
        if last and last.failed_at is not None and _is_unchanged(world, last.failed_at, _AFTERMATH):
            manual.append(_retry_procedure(repair, last.entry))
        else:
            kept.append(repair)
    return planned._replace(repairs=tuple(kept), procedures=(*manual, *planned.procedures))


def _retry_procedure(repair: Repair, entry: JournalEntry) -> Procedure:
    return Procedure(
        repair.title,
        repair.cures,
        f"it failed before and nothing has changed since: {entry.why}",
        ("Find and fix the cause. Then:", *without_prompt(repair_lines(repair))),
    )


def unchanged_since_failed_start(world: World, name: str) -> bool:
    """Returns whether a service's last start failed, whoever started it, and nothing has changed since."""
    unit = f"{name}.service"
    properties = show_units(world, [unit], _START_TIMES)
    if isinstance(properties, Unknown) or unit not in properties:
        return False
    tried, active = (int(properties[unit].get(key) or 0) / 1e6 for key in _START_TIMES)
    if tried <= active:
        return False
    origin = world.on_node(monotonic_origin)
    return not isinstance(origin, Unknown) and _is_unchanged(world, origin + tried, 0.0)


def _is_unchanged(world: World, moment: float, aftermath: float) -> bool:
    """Returns False only if the node has certainly rebooted, or changed in CONFIG_FOLDERS, since `moment`. In
    doubt it returns True, so that a failed repair is not repeated without a reason."""
    return world.on_node(changed_since, CONFIG_FOLDERS, moment, aftermath) is not True
