"""Writes the steps by which nodes of Proxmox VE join each other without losing a file of /etc/pve.

At a join, the newest database of pmxcfs replaces all others. pmxcfs creates an empty one if it has none, so
a node that sets its database aside gets that of the cluster."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from itertools import chain

from hadoctor.command import sh
from hadoctor.diagnosis.proxmox.nodes import (
    PveNode,
    certainly_outranks,
    sharing_database,
    why_not_to_join,
    why_to_save_both_sides,
)
from hadoctor.diagnosis.proxmox.steps import (
    SAVE,
    Steps,
    ha_paused_on,
    names_of,
    start_or_restart,
    with_ha_paused,
)
from hadoctor.engine.sed import sed
from hadoctor.facts.node.files import AUTHKEY
from hadoctor.facts.node.proxmox_ve import LOCAL_CONF, FolderState
from hadoctor.phrase import FIX_COMMAND, listed

_SAVE_COROSYNC = "  cp -r --backup=numbered /etc/corosync /root/"
_REPAIR_AGAIN = (
    "So run this there, and then on the other nodes, until all have joined:",
    f"  {FIX_COMMAND}",
)
_START_PMXCFS = "  systemctl start pve-cluster corosync"


def rejoin(outsider: PveNode, member: PveNode, nodes: Sequence[PveNode]) -> Steps:
    """Returns how a node gets the files of a member, and joins it."""
    if why := why_not_to_join(outsider, member):
        lines = with_own_database_saved(outsider, member, why, nodes)
        stopping = sharing_database(outsider, member, nodes)
    else:
        lines = with_both_sides_saved(_join_as_it_is(outsider, member), member, nodes)
        stopping = [outsider]
    return lines if outsider.is_down else with_ha_paused(lines, stopping, nodes)


def _join_as_it_is(outsider: PveNode, member: PveNode) -> Steps:
    yield f"On {outsider.name}, whose /etc/pve then follows automatically:"
    yield from _copies(outsider, member)
    yield start_or_restart(outsider)


def with_both_sides_saved(join: Steps, member: PveNode, nodes: Sequence[PveNode]) -> Steps:
    """Saves /etc/pve around a join, if each side may have changes that the other lacks."""
    why = why_to_save_both_sides(member)
    if why:
        where = names_of(filter(_is_readable, nodes))
        yield f"{why}. A join keeps only one /etc/pve, so first save it on {where}:"
        yield SAVE
    yield from join
    if why:
        yield "After the join, copy back from /root/pve of each node what is missing in /etc/pve."


def with_own_database_saved(
    node: PveNode, member: PveNode | None, why: str, nodes: Sequence[PveNode]
) -> Steps:
    """Yields how a node joins whose database may be newer than the cluster's."""
    side = sharing_database(node, member, nodes)
    copies = list(_copies(node, member)) if member else []
    yield from _save(side, why, has_new_files=bool(copies and node.conf))
    if node.pmxcfs.is_separate and not (member and certainly_outranks(member, node)):
        yield f"If nothing was changed on any other node meanwhile, it can join as it is. On {node.name}:"
        yield from _stop_pmxcfs(node, member)
        yield _START_PMXCFS
    yield from _give_up(side, member, copies)
    yield from _copy_back(side)


def at_new_address(
    side: Sequence[PveNode], member: PveNode, conf: bytes, edit_of_others: Steps
) -> Steps:
    """Yields how nodes that have moved give up their database. `conf` is the file that all nodes get."""
    node = side[0]
    edit = f"  {sed(node.text, conf, LOCAL_CONF, in_place=True)}"
    yield from _save(side, why_not_to_join(node, member), has_new_files=True)
    yield from _give_up(side, member, [*_copy_of_key(node, member), edit])
    yield from edit_of_others
    yield from _copy_back(side)


def with_choice_of_database(
    first: PveNode, second: PveNode, nodes: Sequence[PveNode], *, needs_repair: bool
) -> Steps:
    """Yields the join of two sides in both directions, if only a person knows which /etc/pve to keep.

    With `needs_repair`, another fault still keeps them apart."""
    sides = [sharing_database(first, second, nodes), sharing_database(second, first, nodes)]
    yield from map(_describe, sides)
    yield f"A join keeps only one /etc/pve. First save the files on {names_of(chain(*sides))}:"
    yield SAVE
    yield _SAVE_COROSYNC
    ways = (
        (
            f"Then take only one of two ways. EITHER keep the /etc/pve of {first.name}.",
            first,
            sides[1],
        ),
        (f"OR, instead, keep that of {second.name}.", second, sides[0]),
    )
    for heading, kept, side in ways:
        yield heading
        lead = f"On {names_of(side)}, set the database aside, and start with an empty one:"
        lines = chain([lead], _restart_empty(side, kept, _copies(side[0], kept)))
        yield from with_ha_paused(lines, side, nodes) if side[0].quorate else lines
    if needs_repair:
        yield "After either way, ssh keys fail on the emptied side until the join."
        yield from _REPAIR_AGAIN
    yield "After the join, copy back from /root/pve of each node what is missing in /etc/pve."


def _describe(side: Sequence[PveNode]) -> str:
    node, database = side[0], side[0].pmxcfs.database
    state = "writable" if node.quorate else "read-only"
    guests = f"; guests in it: {database.guests}" if database else ""
    return f"On {names_of(side)}, /etc/pve is {state}, with config_version {node.version}{guests}."


def with_empty_database(names: Sequence[str], *, has_watchdog: bool) -> Steps:
    """Returns how nodes that have written with a quorum of their own give that up, and lose nothing."""
    where = listed(names, len(names))
    lines = _join_with_empty_database(where, is_several=len(names) > 1)
    return ha_paused_on(lines, where, is_several=len(names) > 1) if has_watchdog else lines


def _join_with_empty_database(where: str, *, is_several: bool) -> Steps:
    yield f"Save the other one in /root/pve, and start with an empty one. On {where}:"
    yield SAVE
    yield "  systemctl stop pve-cluster corosync"
    yield from _set_database_aside(where, is_several=is_several)
    yield _START_PMXCFS
    yield from _repair_again(where)


def before_repair(side: Sequence[PveNode], member: PveNode) -> Steps:
    """Yields how nodes give up their database, before the fault that keeps them out is repaired."""
    copies = list(_copies(side[0], member))
    yield from _save(side, why_not_to_join(side[0], member), has_new_files=bool(copies))
    yield from _give_up(side, member, copies)
    yield from _repair_again(names_of(side))


def _repair_again(where: str) -> Steps:
    # Root's authorized_keys is a link into /etc/pve.
    yield f"Until the join, ssh keys fail on {where}."
    yield from _REPAIR_AGAIN
    yield f"After the join, copy back from /root/pve what was changed only on {where}."


def _is_readable(node: PveNode) -> bool:
    return node.folder not in (FolderState.DOWN, FolderState.FROZEN)


def _save(side: Sequence[PveNode], why: str, *, has_new_files: bool) -> Steps:
    where = names_of(side)
    yield f"At a join, the /etc/pve of {where} could replace the cluster's, as {why}."
    if _is_readable(side[0]):
        yield f"Save it in /root/pve. On {where}:"
        yield SAVE
    if has_new_files:
        yield f"Also keep its files of corosync, on {where}:"
        yield _SAVE_COROSYNC


def _give_up(side: Sequence[PveNode], member: PveNode | None, edits: Iterable[str]) -> Steps:
    where, other = names_of(side), member.name if member else "another node"
    is_certain = member is not None and certainly_outranks(member, side[0])
    condition = "Then" if is_certain else f"Only if {other} has the /etc/pve to keep,"
    yield f"{condition} set the database of {where} aside, and start with an empty one. On {where}:"
    yield from _restart_empty(side, member, edits)


def _restart_empty(side: Sequence[PveNode], member: PveNode | None, edits: Iterable[str]) -> Steps:
    """Yields the restart with an empty database. `edits` are the commands that run meanwhile."""
    yield from _stop_pmxcfs(side[0], member)
    yield from _set_database_aside(names_of(side), is_several=len(side) > 1)
    yield from edits
    yield _START_PMXCFS


def _stop_pmxcfs(node: PveNode, member: PveNode | None) -> Steps:
    is_outside = member is not None and not node.is_with(member)
    yield "  systemctl stop pve-cluster corosync" if is_outside else "  systemctl stop pve-cluster"
    if node.pmxcfs.is_separate and node.pmxcfs.version:
        yield "  killall --wait pmxcfs"


def _set_database_aside(where: str, *, is_several: bool) -> Steps:
    if is_several:
        # A node that still runs would hand the old database back.
        yield f"When it has stopped everywhere, on {where}:"
    yield "  mv --backup=numbered /var/lib/pve-cluster/config.db* /root/"


def _copy_back(side: Sequence[PveNode]) -> Steps:
    if _is_readable(side[0]):
        yield f"Copy back from /root/pve what was changed only on {names_of(side)}."


def _copies(outsider: PveNode, member: PveNode) -> Steps:
    yield from _copy_of_key(outsider, member)
    if outsider.has_other_conf(member):
        yield sh("  scp {} {}", _remote(member, LOCAL_CONF), LOCAL_CONF)


def _copy_of_key(outsider: PveNode, member: PveNode) -> Steps:
    if outsider.has_other_key(member):
        yield sh("  scp -p {} {}", _remote(member, AUTHKEY), AUTHKEY)


def _remote(node: PveNode, path: str) -> str:
    address = f"[{node.address}]" if ":" in node.address else node.address
    return f"root@{address}:{path}"
