"""Judges a join on Proxmox VE, at which the newest database of pmxcfs replaces all others."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from hadoctor.collect.probe.files.proxmox import ha_status, is_installed, pmxcfs
from hadoctor.diagnosis.proxmox.joins import with_empty_database
from hadoctor.facts import Unknown
from hadoctor.facts.node.proxmox_ve import may_use_ha
from hadoctor.phrase import listed
from hadoctor.repair.observe.conf_checks import parse_conf
from hadoctor.repair.observe.status import ClusterStatus, NodeAccess
from hadoctor.repair.work.actions import CONF, COROSYNC
from hadoctor.repair.work.refusal import WITH_SSH, Unmet
from hadoctor.repair.work.step import Stake

_SEE_STEPS = ("For the steps that first save it:", "  hadoctor diagnose --all")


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
    unread = [*unread, *_with_unknown_quorum(status)]
    writers = [name for name, node in status.nodes.items() if node.quorate]
    sides: dict[frozenset[int], list[str]] = {}
    for name in writers:
        sides.setdefault(status.nodes[name].members, []).append(name)
    if len(sides) > 1:
        *smaller, largest = (sides[members] for members in sorted(sides, key=len))
        yield _two_writers([name for names in smaller for name in names], largest, access)
    elif unread and any(_lacks_majority(name, status, access) for name in writers):
        why = (
            f"/etc/pve may also have been changed on {listed(unread)}, and at a join the changes of"
            " one side are lost"
        )
        way = (*WITH_SSH, "Otherwise, first save /etc/pve on each side.")
        yield Unmet(why, way, needs_ssh=True, risk=why, stake=Stake.CONFIGURATION)


def _with_unknown_quorum(status: ClusterStatus) -> list[str]:
    """Returns the nodes whose corosync runs, but has not said whether it has quorum."""
    running = status.running(COROSYNC)
    return [name for name in running if isinstance(status.nodes[name].quorum, Unknown)]


def _lacks_majority(name: str, status: ClusterStatus, access: NodeAccess) -> bool:
    """Returns whether a node may lack most of the configured votes, so that others may have quorum too."""
    quorum, text = status.nodes[name].quorum, access.world(name).read(CONF)
    conf = parse_conf(text, access.targets[name]) if isinstance(text, bytes) else None
    return conf is None or isinstance(quorum, Unknown) or quorum.lead(conf) <= 0


def _two_writers(smaller: Sequence[str], largest: Sequence[str], access: NodeAccess) -> Unmet:
    why = (
        f"/etc/pve is writable both on {listed(smaller)} and on {listed(largest)}, and at a join the"
        " changes of one side are lost"
    )
    has_watchdog = may_use_ha(ha_status(access.world(smaller[0])))
    way = (
        f"Keep the /etc/pve of {listed(largest)}, or swap the names in these steps.",
        *with_empty_database(smaller, has_watchdog=has_watchdog),
    )
    return Unmet(why, way)
