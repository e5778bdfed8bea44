"""Keeps a repair or the start of a service from being repeated if it has failed, and nothing has changed
since."""

from __future__ import annotations

import contextlib
from collections.abc import Iterable

from hadoctor.collect.probe.machine import Machine
from hadoctor.collect.probe.systemd.show import show_units
from hadoctor.collect.probe.tasks.change_times import changed_since, monotonic_origin
from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown
from hadoctor.facts.node.services import Service
from hadoctor.repair.on_node.journal import Journal, JournalEntry, Unreadable
from hadoctor.repair.on_node.rollback import EntryInfo, list_entries
from hadoctor.repair.plan.node_plan import Plan
from hadoctor.repair.plan.planners.failures import is_cleanup
from hadoctor.repair.work.procedure import Procedure, repair_lines, without_prompt
from hadoctor.repair.work.refusal import RefusedError
from hadoctor.repair.work.step import Repair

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
        is_cleanup=is_cleanup(repair),
        cleanup=repair if is_cleanup(repair) else None,
    )


def unchanged_since_failed_start(world: World, service: Service) -> bool:
    """Returns whether a service's last start failed, whoever started it, and nothing has changed since."""
    unit = f"{service.name}.service"
    properties = show_units(world, [unit], _START_TIMES)
    if isinstance(properties, Unknown) or unit not in properties:
        return False
    tried, active = (int(properties[unit].get(key) or 0) / 1e6 for key in _START_TIMES)
    # A unit of the type simple counts as started even if its program exits at once.
    exits_at_once = service.result == "start-limit-hit" and not service.signal
    if tried <= active and not exits_at_once:
        return False
    origin = world.on_node(monotonic_origin)
    return not isinstance(origin, Unknown) and _is_unchanged(world, origin + tried, 0.0)


def _is_unchanged(world: World, moment: float, aftermath: float) -> bool:
    """Returns False only if the node has certainly rebooted, or changed in CONFIG_FOLDERS, since `moment`. In
    doubt it returns True, so that a failed repair is not repeated without a reason."""
    return world.on_node(changed_since, CONFIG_FOLDERS, moment, aftermath) is not True
