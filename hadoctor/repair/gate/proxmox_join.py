"""Judges a join on Proxmox VE, at which the newest database of pmxcfs replaces all others."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from hadoctor.collect.probe.files.proxmox import database, ha_status, is_installed, pmxcfs
from hadoctor.command import in_order, sh
from hadoctor.diagnosis.proxmox.joins import with_empty_database
from hadoctor.diagnosis.proxmox.steps import SAVE
from hadoctor.facts import Unknown
from hadoctor.facts.node.proxmox_ve import may_use_ha
from hadoctor.phrase import FIX_COMMAND, listed
from hadoctor.repair.observe.conf_checks import parse_conf
from hadoctor.repair.observe.status import ClusterStatus, NodeAccess
from hadoctor.repair.work.actions import CONF, COROSYNC
from hadoctor.repair.work.refusal import WITH_SSH, Unmet
from hadoctor.repair.work.step import Harm

_Sides = dict[frozenset[int], list[str]]
"""The names of the nodes with quorum, by the members of their partition."""
_SEE_STEPS = (in_order("For the steps that first save it", sh("hadoctor diagnose --all")),)


def lost_databases(
    access: NodeAccess, status: ClusterStatus, joining: Sequence[str], unread: Sequence[str]
) -> Iterator[Unmet]:
    """Yields why changes in /etc/pve may be lost if these nodes join the others."""
    if not any(is_installed(access.world(name)) for name in joining):
        return
    for name in joining:
        if (state := pmxcfs(access.world(name))) and state.is_separate:
            why = f"{name} has an /etc/pve of its own, which could replace that of the cluster"
            yield Unmet(why, _SEE_STEPS)
    sides: _Sides = {}
    for name, node in status.nodes.items():
        if node.quorate:
            sides.setdefault(node.members, []).append(name)
    if len(sides) > 1:
        sides = _without_emptied(sides, access)
    if len(sides) > 1:
        *smaller, largest = (sides[members] for members in sorted(sides, key=len))
        yield _two_writers([name for names in smaller for name in names], largest, access)
    elif sides:
        (writers,) = sides.values()
        unread = [*unread, *_with_unknown_quorum(status)]
        arriving = dict.fromkeys((*joining, *status.running(COROSYNC)))
        outside = [name for name in arriving if name not in writers]
        lead = min(_lead(name, status, access) for name in writers)
        yield from _newer_databases(outside, writers[0], access)
        # A minority may have missed what the others wrote, even if its own database is newer by now.
        others = list(dict.fromkeys([*outside, *unread])) if lead < 0 else unread
        if others and lead <= 0:
            yield _doubt(others, needs_ssh=bool(unread))


def _without_emptied(sides: _Sides, access: NodeAccess) -> _Sides:
    """Leaves out a side that has set its database aside, and then got its quorum back."""
    databases = {members: database(access.world(names[0])) for members, names in sides.items()}
    return {
        members: sides[members]
        for members, own in databases.items()
        if not (own and any(map(own.yields_to, databases.values())))
    }


def _newer_databases(outside: Sequence[str], writer: str, access: NodeAccess) -> Iterator[Unmet]:
    """Yields the nodes whose database would replace that of a node with quorum."""
    # The writer is asked last, as its version may rise meanwhile.
    databases = {name: database(access.world(name)) for name in (*outside, writer)}
    for name in outside:
        if (own := databases[name]) and own.endangers(databases[writer]):
            why = f"/etc/pve is newer on {name} than on {writer}, and would replace it"
            yield Unmet(why, _SEE_STEPS)


def _doubt(others: Sequence[str], *, needs_ssh: bool) -> Unmet:
    why = (
        f"/etc/pve may also have been changed on {listed(others)}, and one side's changes will be"
        " lost when the nodes rejoin"
    )
    way: tuple[str, ...]
    if needs_ssh:
        way = (*WITH_SSH, "Otherwise, first save /etc/pve on each side.")
    else:
        way = (
            in_order("First save /etc/pve on each side", SAVE, "Then, on a terminal", FIX_COMMAND),
        )
    risk = f"{why}; so first save /etc/pve on each side"
    return Unmet(
        why, way, needs_ssh=needs_ssh, risk=risk, harm=Harm.CONFIGURATION, subjects=tuple(others)
    )


def _with_unknown_quorum(status: ClusterStatus) -> list[str]:
    """Returns the nodes whose corosync runs, but has not said whether it has quorum."""
    running = status.running(COROSYNC)
    return [name for name in running if isinstance(status.nodes[name].quorum, Unknown)]


def _lead(name: str, status: ClusterStatus, access: NodeAccess) -> int:
    """Returns by how many votes the partition of a node is a majority; 0 if that is not known."""
    quorum, text = status.nodes[name].quorum, access.world(name).read(CONF)
    conf = parse_conf(text, access.targets[name]) if isinstance(text, bytes) else None
    return 0 if conf is None or isinstance(quorum, Unknown) else quorum.lead(conf)


def _two_writers(smaller: Sequence[str], largest: Sequence[str], access: NodeAccess) -> Unmet:
    why = (
        f"/etc/pve is writable both on {listed(smaller)} and on {listed(largest)}, and one side's"
        " changes will be lost when the nodes rejoin"
    )
    has_watchdog = may_use_ha(ha_status(access.world(smaller[0])))
    way = (
        f"Keep the /etc/pve of {listed(largest)}, or swap the names in these steps.",
        with_empty_database(smaller, has_watchdog=has_watchdog),
    )
    return Unmet(why, way)
