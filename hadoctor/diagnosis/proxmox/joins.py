"""Writes the steps by which nodes of Proxmox VE join each other without losing a file of /etc/pve.

At a join, the newest database of pmxcfs replaces all others. pmxcfs creates an empty one if it has none, so
a node that sets its database aside gets that of the cluster."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from itertools import chain

from hadoctor.command import Instructions, in_order, instruction, one_of, sh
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
from hadoctor.facts.node.proxmox_ve import LOCAL_CONF, SET_DATABASE_ASIDE, FolderState
from hadoctor.phrase import FIX_COMMAND, listed

_SAVE_COROSYNC = sh("cp -r --backup=numbered /etc/corosync /root/")
_REPAIR_AGAIN = instruction(
    "So run this there, and then on the other nodes, until all have joined", FIX_COMMAND
)
_START_PMXCFS = sh("systemctl start pve-cluster corosync")
_STOP_BOTH = sh("systemctl stop pve-cluster corosync")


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
    yield instruction(
        f"{outsider.name} will get the cluster's /etc/pve when it rejoins.", node=outsider.name
    )
    yield from _copies(outsider, member)
    yield start_or_restart(outsider)


def with_both_sides_saved(join: Steps, member: PveNode, nodes: Sequence[PveNode]) -> Steps:
    """Saves /etc/pve around a join, if each side may have changes that the other lacks."""
    why = why_to_save_both_sides(member)
    if why:
        where = names_of(filter(_is_readable, nodes))
        yield instruction(
            f"{why}. Only one /etc/pve will be kept when the nodes rejoin, so first save it",
            SAVE,
            node=where,
        )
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
    give_up = in_order(*_give_up(side, member, copies), *_copy_back(side))
    if node.pmxcfs.is_separate and not (member and certainly_outranks(member, node)):
        condition = "Only if nothing was changed on any other node meanwhile"
        join = instruction(f"let {node.name} join as it is.", condition=condition, node=node.name)
        yield one_of(in_order(join, *_stop_pmxcfs(node, member), _START_PMXCFS), give_up)
    else:
        yield give_up


def at_new_address(
    side: Sequence[PveNode], member: PveNode, conf: bytes, edit_of_others: Steps
) -> Steps:
    """Yields how nodes that have moved give up their database. `conf` is the file that all nodes get."""
    node = side[0]
    edit = sed(node.text, conf, LOCAL_CONF, in_place=True)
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
    text = "Only one /etc/pve will be kept when the nodes rejoin. First save the files"
    yield instruction(text, SAVE, _SAVE_COROSYNC, node=names_of(chain(*sides)))
    ways = []
    for kept, side in ((first, sides[1]), (second, sides[0])):
        lead = instruction(
            "Set the database aside, and start with an empty one.", node=names_of(side)
        )
        lines: Steps = chain([lead], _restart_empty(side, kept, _copies(side[0], kept)))
        if side[0].quorate:
            lines = with_ha_paused(lines, side, nodes)
        ways.append(in_order(f"keep the /etc/pve of {kept.name}.", *lines))
    yield one_of(*ways)
    if needs_repair:
        yield "After either way, SSH keys will not work on the emptied side until the join."
        yield _REPAIR_AGAIN
    yield "After the join, copy back from /root/pve of each node what is missing in /etc/pve."


def _describe(side: Sequence[PveNode]) -> str:
    node, database = side[0], side[0].pmxcfs.database
    state = "writable" if node.quorate else "read-only"
    guests = f"; guests in it: {database.guests}" if database else ""
    return f"On {names_of(side)}, /etc/pve is {state}, with config_version {node.version}{guests}."


def with_empty_database(names: Sequence[str], *, has_watchdog: bool) -> Instructions:
    """Returns how nodes that have written with a quorum of their own give that up, and lose nothing."""
    where = listed(names, len(names))
    lines = _join_with_empty_database(where, is_several=len(names) > 1)
    if has_watchdog:
        lines = ha_paused_on(lines, where, is_several=len(names) > 1)
    return in_order(*lines)


def _join_with_empty_database(where: str, *, is_several: bool) -> Steps:
    text = "Save the other one in /root/pve, and start with an empty one."
    yield instruction(text, SAVE, _STOP_BOTH, node=where)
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
    yield f"Until the join, SSH keys will not work on {where}."
    yield _REPAIR_AGAIN
    yield f"After the join, copy back from /root/pve what was changed only on {where}."


def _is_readable(node: PveNode) -> bool:
    return node.folder not in (FolderState.DOWN, FolderState.FROZEN)


def _save(side: Sequence[PveNode], why: str, *, has_new_files: bool) -> Steps:
    where = names_of(side)
    yield f"When the nodes rejoin, /etc/pve on {where} could replace the cluster's, because {why}."
    if _is_readable(side[0]):
        yield instruction("Save it in /root/pve.", SAVE, node=where)
    if has_new_files:
        yield instruction("Also keep its files of corosync", _SAVE_COROSYNC, node=where)


def _give_up(side: Sequence[PveNode], member: PveNode | None, edits: Iterable[str]) -> Steps:
    where, other = names_of(side), member.name if member else "another node"
    is_certain = member is not None and certainly_outranks(member, side[0])
    text = f"set the database of {where} aside, and start with an empty one."
    if is_certain:
        yield instruction(f"Then {text}", node=where)
    else:
        yield instruction(text, condition=f"Only if {other} has the /etc/pve to keep", node=where)
    yield from _restart_empty(side, member, edits)


def _restart_empty(side: Sequence[PveNode], member: PveNode | None, edits: Iterable[str]) -> Steps:
    """Yields the restart with an empty database. `edits` are the commands that run meanwhile."""
    yield from _stop_pmxcfs(side[0], member)
    yield from _set_database_aside(names_of(side), is_several=len(side) > 1)
    yield from edits
    yield _START_PMXCFS


def _stop_pmxcfs(node: PveNode, member: PveNode | None) -> Steps:
    is_outside = member is not None and not node.is_with(member)
    yield _STOP_BOTH if is_outside else sh("systemctl stop pve-cluster")
    if node.pmxcfs.is_separate and node.pmxcfs.version:
        yield sh("killall --wait pmxcfs")


def _set_database_aside(where: str, *, is_several: bool) -> Steps:
    if is_several:
        # A node that still runs would hand the old database back.
        yield instruction("", condition="When it has stopped everywhere", node=where)
    yield SET_DATABASE_ASIDE


def _copy_back(side: Sequence[PveNode]) -> Steps:
    if _is_readable(side[0]):
        yield f"Copy back from /root/pve what was changed only on {names_of(side)}."


def _copies(outsider: PveNode, member: PveNode) -> Steps:
    yield from _copy_of_key(outsider, member)
    if outsider.has_other_conf(member):
        yield sh("scp {} {}", _remote(member.address_from(outsider), LOCAL_CONF), LOCAL_CONF)


def _copy_of_key(outsider: PveNode, member: PveNode) -> Steps:
    if outsider.has_other_key(member) or outsider.conf is None:
        yield sh("scp -p {} {}", _remote(member.address_from(outsider), AUTHKEY), AUTHKEY)


def _remote(address: str, path: str) -> str:
    return f"root@[{address}]:{path}" if ":" in address else f"root@{address}:{path}"
