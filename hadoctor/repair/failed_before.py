"""Turns repairs that have failed before into procedures, until something changes on this node."""

from __future__ import annotations

import contextlib
from collections.abc import Iterable

from hadoctor.facts import Unknown
from hadoctor.probe.last_change import changed_since, monotonic_origin
from hadoctor.probe.machine import Machine
from hadoctor.probe.systemctl import show
from hadoctor.probe.world import World
from hadoctor.repair.disk import RefusedError
from hadoctor.repair.journal import Entry, Journal, Unreadable
from hadoctor.repair.plan import Plan
from hadoctor.repair.procedure import Procedure, conditional
from hadoctor.repair.step import Repair
from hadoctor.repair.undo import Listed, listed
from hadoctor.repair.written_out import written_out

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
    """Whether the last start of a service failed, no matter who started it, and nothing has changed since."""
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
