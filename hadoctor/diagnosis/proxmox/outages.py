"""Chooses the way out for each cause of an outage of Proxmox VE.

The advice of a rule does not know that there are two copies of corosync.conf, of which only one can be
written at a time."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Sequence
from itertools import chain
from typing import NamedTuple

from hadoctor.collect.snapshots import Snapshots
from hadoctor.command import in_order, sh
from hadoctor.condition import Condition
from hadoctor.diagnosis.graph import causal_role, compares_nodes, conditions_of
from hadoctor.diagnosis.proxmox import joins, membership, steps
from hadoctor.diagnosis.proxmox.addresses import with_new_addresses
from hadoctor.diagnosis.proxmox.nodes import (
    PveNode,
    are_rivals,
    awaited_nodes,
    certainly_outranks,
    has_written_alone,
    only_needs_new_address,
    reference_node,
    sharing_database,
    why_not_to_join,
    why_to_save_both_sides,
)
from hadoctor.diagnosis.urgency import is_current_problem, layer_of
from hadoctor.edit import apply
from hadoctor.engine import Cause
from hadoctor.facts import Unknown
from hadoctor.facts.node.absent_nodes import Alive
from hadoctor.facts.node.config_drift import differences
from hadoctor.facts.node.files import Pmxcfs, Synchronisation
from hadoctor.facts.node.membership import Membership
from hadoctor.facts.node.outdated_key import nodes_with_old_key
from hadoctor.facts.node.packet_paths import PacketPaths
from hadoctor.facts.node.pings import Pings
from hadoctor.facts.node.proxmox_ve import LOCAL_CONF, FolderState, HaManager, restart_awaited
from hadoctor.facts.node.routing import Routes
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.votequorum import QdeviceState, QuorumState
from hadoctor.facts.unreachable import ConnectionFailure, Unreachable
from hadoctor.finding import Reported, Severity, guided
from hadoctor.model.corosync import Corosync
from hadoctor.model.reload import Requires, find_changes
from hadoctor.phrase import listed
from hadoctor.source import Source
from hadoctor.syntax.corosync import parse
from hadoctor.target import Target
from hadoctor.thing import daemon
from hadoctor.thing import node as node_thing

_FILES_DIFFER = Condition.CONF_DIFFERS | Condition.BAD_AUTHKEY | Condition.PACKETS_REJECTED
_OLD_SETTINGS = Condition.STALE_SETTINGS | Condition.LINK_ADDRESS_DEAD
_ALL_NODES = "all nodes"
_PMXCFS = daemon("pmxcfs")
_NO_ANSWER = (ConnectionFailure.OFF, ConnectionFailure.NO_NAME, ConnectionFailure.OTHER)


class _Outage(NamedTuple):
    root: Reported
    nodes: Sequence[PveNode]
    """The examined nodes."""
    unreachable: Sequence[Unreachable]
    keeps_node_out: bool
    """Whether a node is missing because of this cause."""

    @property
    def affected(self) -> list[PveNode]:
        return [node for node in self.nodes if node.name in self.root.on or not self.root.on]

    @property
    def next_version(self) -> int:
        return max(node.version for node in self.nodes) + 1

    @property
    def everywhere(self) -> str:
        names = [node.name for node in self.nodes]
        is_complete = all({*node.nodelist} <= {*names} for node in self.nodes)
        return listed(names, len(names)) if is_complete and names[1:] else _ALL_NODES


class _Way(NamedTuple):
    title: str
    """The fix in a few words; empty if that of the rule says it."""
    lines: Iterator[str]
    is_fix: bool = True
    """False if it is only the title of the lines, and the rule's own fix may know more."""


def with_ways_out(causes: Sequence[Cause], snapshots: Snapshots) -> list[Cause]:
    """Returns the causes with the steps that end them."""
    nodes = [PveNode(member.name, member.facts) for member in snapshots.members]
    causes = [cause for cause in causes if not _is_seen_there(cause.finding, nodes)]
    causes = _with_one_wait(_with_managers_explained(causes))
    causes = [_with_steps(cause, nodes, snapshots) for cause in _missing_nodes_first(causes)]
    causes = _way_back_before_votes(causes, nodes)
    # The fix for pmxcfs covers a full disk, and also has the restart that must follow.
    is_host_first = bool(causes) and layer_of(causes[0].finding) == "host"

    def comes_first(cause: Cause) -> bool:
        # A node with an /etc/pve of its own must not join before that is saved.
        return _PMXCFS in cause.finding.finding.about and (is_host_first or bool(cause.steps))

    return sorted(causes, key=comes_first, reverse=True)


def _is_seen_there(root: Reported, nodes: Sequence[PveNode]) -> bool:
    """Returns whether a finding only says that other nodes lack /etc/pve, and those say why themselves."""
    faults = (FolderState.DOWN, FolderState.FROZEN, FolderState.SEPARATE)
    faulty = {node.name for node in nodes if node.folder in faults or node.pmxcfs.is_cut_off}
    data = root.finding.data
    silent = data.silent_peers if isinstance(data, Pmxcfs) else ()
    return bool(silent) and faulty.issuperset(silent)


def _with_one_wait(causes: Sequence[Cause]) -> list[Cause]:
    """Merges the findings of all nodes whose writes hang. Their logs may point to different nodes."""
    waits = [item for item in causes if isinstance(item.finding.finding.data, Synchronisation)]
    if not waits:
        return list(causes)
    first = waits[0]
    nodes = tuple(sorted({name for item in waits for name in item.finding.on}))
    consequences = tuple(reported for item in waits for reported in item.consequences)
    merged = first._replace(finding=first.finding._replace(on=nodes), consequences=consequences)
    return [merged if item is first else item for item in causes if item not in waits[1:]]


def _with_managers_explained(causes: Sequence[Cause]) -> list[Cause]:
    """Makes a silent HA manager a consequence of the problem that its node has."""
    others = [cause for cause in causes if not isinstance(cause.finding.finding.data, HaManager)]
    unexplained = []
    for cause in causes:
        if not isinstance(manager := cause.finding.finding.data, HaManager):
            continue
        places = (index for index, other in enumerate(others) if _is_outage_of(manager.node, other))
        if (index := next(places, None)) is None:
            unexplained.append(cause)
            continue
        reason = others[index]
        moved = (item._replace(follows_from=reason.finding.code) for item in cause.findings)
        others[index] = reason._replace(consequences=(*reason.consequences, *moved))
    order = [id(cause.finding) for cause in causes]
    return sorted((*others, *unexplained), key=lambda cause: order.index(id(cause.finding)))


def _is_outage_of(name: str, cause: Cause) -> bool:
    for item in cause.findings:
        about, is_absent = item.finding.about, causal_role(item).shows & Condition.NODE_ABSENT
        if node_thing(name) in about and (is_absent or isinstance(item.finding.data, Pmxcfs)):
            return True
    return _PMXCFS in cause.finding.finding.about and name in cause.finding.on


def _missing_nodes_first(causes: Sequence[Cause]) -> list[Cause]:
    """Takes a lost quorum from the advice about quorum, which needs all nodes, to why a node is missing."""
    advice = next((item for item in causes if _is_advice_about_quorum(item.finding)), None)
    cause = next(filter(_shows_absence, causes), None)
    if not (advice and advice.consequences and cause) or cause is advice:
        return list(causes)
    moved = (item._replace(follows_from=cause.finding.code) for item in advice.consequences)
    first = cause._replace(
        consequences=(*cause.consequences, *moved), incident=cause.incident or advice.incident
    )
    others = (item for item in causes if item is not cause and item is not advice)
    return [first, *others, Cause(advice.finding)]


def _shows_absence(cause: Cause) -> bool:
    return any(causal_role(item).shows & Condition.NODE_ABSENT for item in cause.findings)


def _way_back_before_votes(causes: Sequence[Cause], nodes: Sequence[PveNode]) -> list[Cause]:
    """Ranks the way back for a node before the lowered votes with which the others do without it."""
    quorate = {node.name for node in nodes if node.quorate}

    def is_about_votes(cause: Cause) -> bool:
        root = cause.finding
        return layer_of(root) == "quorum" and bool(root.on) and quorate.issuperset(root.on)

    first = next((cause for cause in causes if cause.steps or not is_about_votes(cause)), None)
    if not (first and first.steps) or causal_role(first.finding).shows == Condition.NODE_ABSENT:
        return list(causes)
    return [first, *(cause for cause in causes if cause is not first)]


def _is_advice_about_quorum(root: Reported) -> bool:
    costs_quorum = bool(causal_role(root).causes & Condition.NO_QUORUM)
    return costs_quorum and root.severity < Severity.ERROR and not is_current_problem([root])


def _with_steps(cause: Cause, nodes: Sequence[PveNode], snapshots: Snapshots) -> Cause:
    root = cause.finding
    outage = _Outage(root, nodes, snapshots.unreachable, _shows_absence(cause))
    ways = (choice(outage) for choice in _IN_ORDER)
    # A report shows the differences between two files as one, with the fix of any of them.
    is_due = is_current_problem(cause.findings) or compares_nodes(root.code)
    way = next(filter(None, ways), None) if is_due else None
    if way is None:
        return cause
    if way.title and way.is_fix:
        root = root._replace(finding=root.finding._replace(fix=guided(way.title)))
    title = way.title or (root.finding.fix.title if root.finding.fix else "")
    return cause._replace(finding=root, steps=(title, in_order(*way.lines)))


def _awaited_node(outage: _Outage) -> _Way | None:
    """Returns the restart of the pmxcfs for which the others are waiting. The rule has said all that one
    node knows."""
    has_asked_others = len(outage.nodes) > 1 or outage.unreachable
    if not (has_asked_others and isinstance(outage.root.finding.data, Synchronisation)):
        return None
    if not (names := awaited_nodes(outage.nodes, outage.unreachable)):
        return None
    title = f"end the wait for {' or '.join(names)}"
    return _Way(title, iter([restart_awaited(names)]))


def _separate_node(outage: _Outage) -> _Way | None:
    """Returns the way back for a node that has an /etc/pve of its own."""
    node = next((node for node in outage.affected if node.folder is FolderState.SEPARATE), None)
    if node is None:
        return None
    member = reference_node(outage.nodes)
    if node.conf is None and not node.pmxcfs.version:
        is_due = _is_about_membership(outage.root)
        return _node_without_cluster(node, member, outage.nodes) if is_due else None
    if _PMXCFS not in outage.root.finding.about:
        return None
    if member and member.has_removed(node):
        return _removed_node(node, member, outage)
    if member and node.has_moved_from(member):
        return _moved_node(node, member, outage)
    if member and node.name not in member.nodelist:
        member = None  # Its files would not let this node join.
    lines = joins.with_own_database_saved(node, member, "it is separate", outage.nodes)
    title = f"save the /etc/pve of {node.name}, and only then let it join"
    return _Way(title, steps.with_ha_paused(lines, [node], outage.nodes))


def _node_without_cluster(node: PveNode, member: PveNode | None, nodes: Sequence[PveNode]) -> _Way:
    """Returns the ways on for a node that was separated from the cluster, or is a new installation."""
    if member and node.name in member.nodelist:
        title = f"let {node.name} rejoin, or finish its removal"
        return _Way(title, membership.after_separation(node, member, nodes))
    lines = membership.add_anew(node.name, member, node.pmxcfs.own_guests)
    return _Way(f"add {node.name} to the cluster", lines)


def _removed_node(node: PveNode, member: PveNode, outage: _Outage) -> _Way:
    """Returns how to keep out a node that the file of a member does not list."""
    title = f"keep {node.name} out, as the cluster has removed it"
    if not member.has_removed(node):
        title = f"only if the cluster has removed {node.name}, keep it out"
    elif node.quorate and not certainly_outranks(member, node):
        title = f"{member.name} has removed {node.name}; only if that was right, keep it out"
    lines, side = membership.keep_out(node), sharing_database(node, member, outage.nodes)
    return _Way(title, lines if node.is_down else steps.with_ha_paused(lines, side, outage.nodes))


def _moved_node(node: PveNode, member: PveNode, outage: _Outage) -> _Way:
    """Returns how all nodes get the new address of a node. The file of a member has its old one."""
    title = f"if the new address of {node.name} is right, give it to all nodes"
    if only_needs_new_address(node, member):
        return _Way(title, _change_all(outage, member.text, needs_stop=True))
    side = sharing_database(node, member, outage.nodes)
    others = [other for other in outage.nodes if other not in side]
    new = _next_file(member.text, outage)
    edit = _edit(outage, new, *_writer_and_outside(others), needs_stop=True)
    lines = joins.at_new_address(side, member, new, edit)
    return _Way(title, steps.with_ha_paused(lines, outage.nodes, outage.nodes))


def _is_about_membership(root: Reported) -> bool:
    return compares_nodes(root.code) or layer_of(root) in ("corosync", "quorum")


def _outsider(outage: _Outage) -> _Way | None:
    """Returns the way back for a node whose files or running key are not those of the members."""
    root, member = outage.root, reference_node(outage.nodes)
    is_about_files = bool(conditions_of(root) & _FILES_DIFFER)
    is_down = causal_role(root).shows & Condition.COROSYNC_DOWN
    if member is None or not (is_about_files or is_down or _is_in_conf(root)):
        return None
    with_old_key = nodes_with_old_key({node.name: node.facts for node in outage.nodes})
    for node in outage.nodes if is_about_files else outage.affected:
        differing = {
            "key": node.has_other_key(member),
            "corosync.conf": node.has_other_conf(member),
        }
        files = [name for name, differs in differing.items() if differs]
        has_old_key = is_about_files and node.name in with_old_key
        if node.is_with(member) or not (files or has_old_key):
            continue
        if node.folder is FolderState.FROZEN:
            return _Way(
                f"first restart pmxcfs on {node.name}, which is frozen", steps.restart_pmxcfs(node)
            )
        if node.name not in member.nodelist:
            return _removed_node(node, member, outage)
        if node.has_moved_from(member):
            return _moved_node(node, member, outage)
        if node.pmxcfs.differs and not is_about_files and _is_in_conf(root):
            return None
        return _rejoin(node, member, files, outage.nodes)
    return None


def _rejoin(node: PveNode, member: PveNode, files: Sequence[str], nodes: Sequence[PveNode]) -> _Way:
    """Returns the way back for an outsider that lacks these files of a member."""
    if are_rivals(node, member):
        return _choice(node, member, nodes, needs_repair=False)
    title = f"restart corosync on {node.name}"
    if files:
        has_missed = 0 < node.version < member.version
        whom = f"{node.name} has missed an edit; give it" if has_missed else f"give {node.name}"
        title = f"{whom} the {listed(files)} of {member.name}, and let it join"
    if why_not_to_join(node, member) or why_to_save_both_sides(member):
        title += ", but first save its /etc/pve"
    return _Way(title, joins.rejoin(node, member, nodes))


def _choice(
    node: PveNode, member: PveNode, nodes: Sequence[PveNode], *, needs_repair: bool
) -> _Way:
    title = f"choose whether to keep {node.name}'s /etc/pve or {member.name}'s"
    return _Way(
        title, joins.with_choice_of_database(node, member, nodes, needs_repair=needs_repair)
    )


def _newer_database(outage: _Outage) -> _Way | None:
    """Returns what must precede any repair that lets in a node which has written to /etc/pve alone."""
    member = reference_node(outage.nodes)
    if member is None or not outage.keeps_node_out:
        return None
    # The gate stops a repair that joins two sides with quorum, but it never sees the steps for a person.
    is_by_hand = _is_in_conf(outage.root) or bool(conditions_of(outage.root) & _OLD_SETTINGS)
    for node in outage.nodes:
        if node.has_given_way_to(member) or member.has_given_way_to(node):
            continue
        is_rival = are_rivals(node, member)
        if node.quorate and member.quorate:
            is_due = member.name in node.nodelist and (is_by_hand or node.has_other_conf(member))
        else:
            is_due = is_rival or has_written_alone(node, member)
        if not (is_due and node.is_missed_by(member)):
            continue
        if node.has_moved_from(member):
            return _moved_node(node, member, outage)
        if is_rival:
            return _choice(node, member, outage.nodes, needs_repair=True)
        side = sharing_database(node, member, outage.nodes)
        lines = joins.before_repair(side, member)
        return _Way(
            f"before {node.name} joins, save its /etc/pve, which may have changes of its own",
            lines if node.is_down else steps.with_ha_paused(lines, side, outage.nodes),
        )
    return None


def _is_in_conf(root: Reported) -> bool:
    is_error = root.severity is Severity.ERROR and not compares_nodes(root.code)
    return is_error and root.finding.at.source.name.endswith(LOCAL_CONF)


def _wrong_conf(outage: _Outage) -> _Way | None:
    """Returns the correction of a mistake that all nodes have in corosync.conf."""
    finding, node = outage.root.finding, next(iter(outage.affected), None)
    if not (_is_in_conf(outage.root) and finding.fix and node and node.conf):
        return None
    if not (finding.fix.edits or finding.blocks):
        return None
    is_unshared = all(other.has_other_conf(node) for other in outage.nodes if other is not node)
    has_valid_copy = node.pmxcfs.differs and not node.pmxcfs.is_shared_conf_broken
    if has_valid_copy and is_unshared and node.pmxcfs.local_version is not None:
        return _Way(f"restore {LOCAL_CONF} on {node.name}", steps.restore_local_copy(node))
    writers = [other for other in outage.nodes if other.folder is FolderState.WRITABLE]
    if writers and all(other.has_other_conf(node) for other in writers):
        return None
    if not finding.fix.edits:
        return _Way("", _change_all(outage, finding.fix.title, needs_stop=False))
    new = apply(finding.at.source.data, list(finding.fix.edits))
    return _Way("", _change_all(outage, new, needs_stop=_needs_restart(node, new)))


def _change_all(outage: _Outage, new: bytes | str, *, needs_stop: bool) -> Iterator[str]:
    """Returns the steps that give all nodes a file. `new` is its text, or says what to change."""
    if isinstance(new, bytes):
        new = _next_file(new, outage)
    else:
        new = f"{new}, and set config_version to {outage.next_version}"
    writer, outside = _writer_and_outside(outage.nodes)
    needs_stop = needs_stop or not all(other.is_down for other in outside)
    lines = _edit(outage, new, writer, outside, needs_stop=needs_stop)
    if writer and outside:
        lines = joins.with_both_sides_saved(lines, writer, outage.nodes)
    return steps.with_ha_paused(lines, outage.nodes, outage.nodes) if needs_stop else lines


def _next_file(text: bytes, outage: _Outage) -> bytes:
    """Returns a corosync.conf with a higher config_version, and the addresses that nodes have moved to."""
    target = next(node.conf.target for node in outage.nodes if node.conf)
    text = with_new_addresses(_parsed(text, target), outage.nodes)
    return re.sub(rb"(config_version\s*:\s*)\d+", rb"\g<1>%d" % outage.next_version, text)


def _parsed(text: bytes, target: Target) -> Corosync:
    return Corosync(parse(Source(LOCAL_CONF, text), target), target)


def _writer_and_outside(nodes: Sequence[PveNode]) -> tuple[PveNode | None, list[PveNode]]:
    """Returns a node that can change the shared file, and the nodes that would not get that change."""
    writers = (node for node in nodes if node.folder is FolderState.WRITABLE)
    writer = next((node for node in writers if node.has_one_conf), None)
    return writer, [node for node in nodes if not (writer and node.is_with(writer))]


def _edit(
    outage: _Outage,
    new: bytes | str,
    writer: PveNode | None,
    outside: Sequence[PveNode],
    *,
    needs_stop: bool,
) -> Iterator[str]:
    by_text: dict[bytes, list[str]] = {}
    for node in outside:
        by_text.setdefault(node.text, []).append(node.name)
    places = {text: listed(names, len(names)) for text, names in by_text.items()}
    if writer:
        yield from steps.edit_shared_copy(writer, new)
    elif outage.everywhere == _ALL_NODES and len({node.text for node in outage.nodes}) == 1:
        yield "Continue only if this prints the same on all nodes"
        yield sh("sha256sum {}", LOCAL_CONF)
        places = dict.fromkeys(places, _ALL_NODES)
    if len(places) > 1:
        yield from steps.keep_local_copies(steps.names_of(outside))
    for text, where in places.items():
        yield from steps.edit_local_copies(where, text, new)
    if needs_stop:
        yield from steps.restart_all(outage.everywhere)
    elif outside:
        yield from steps.start(steps.names_of(outside) if writer else outage.everywhere)
    if not writer:
        yield from steps.install_local_copy(outside[0])


def _needs_restart(node: PveNode, text: bytes) -> bool:
    old = node.conf
    if node.is_down or not isinstance(old, Corosync):
        return False
    new = _parsed(text, old.target)
    return any(edit.required_action > Requires.DEVICE_RESTART for edit in find_changes(old, new))


def _old_settings(outage: _Outage) -> _Way | None:
    """Returns the restart of all nodes, if they have one file that no reload can apply."""
    member = reference_node(outage.nodes)
    if member is None or not conditions_of(outage.root) & _OLD_SETTINGS:
        return None
    running = member.facts.get(RunningMap)
    if isinstance(running, Unknown) or not isinstance(member.conf, Corosync):
        return None
    needs = (item.required_action for item in differences(member.conf, running))
    if max(needs, default=Requires.NOTHING) <= Requires.DEVICE_RESTART:
        return None
    if any(node.has_other_conf(member) for node in outage.nodes):
        return None
    lines = steps.with_ha_paused(steps.restart_all(outage.everywhere), outage.nodes, outage.nodes)
    return _Way("if the file is right, restart corosync on all nodes at once", lines)


def _missing_nodes(outage: _Outage) -> _Way | None:
    """Returns how to do without the missing nodes, or to add one that has a new host key."""
    if causal_role(outage.root).shows != Condition.NODE_ABSENT:
        return None
    survivor = max(outage.nodes, key=lambda node: (node.quorate, len(node.member_ids)))
    ring = survivor.facts.get(Membership)
    missing = [] if isinstance(ring, Unknown) else [node.name for node in ring.absent]
    for host in outage.unreachable:
        if host.kind is ConnectionFailure.CHANGED_HOST_KEY and host.name in missing:
            title = f"{host.name} has a new SSH host key; if it was reinstalled, add it again"
            return _Way(title, membership.add_anew(host.name, survivor))
    if not missing:
        return None
    them = "them" if missing[1:] else "it"
    if living := [name for name in missing if _shows_life(name, outage)]:
        is_examined = any(node.name in living for node in outage.nodes)
        lines = membership.while_alive(living, survivor)
        otherwise = "" if survivor.quorate else f", or continue without {them}"
        title = f"bring {listed(missing)} back{otherwise}"
        return None if is_examined else _Way(title, lines, is_fix=False)
    title = f"start {listed(missing)}, or continue without {them}"
    return _Way(title, membership.without_nodes(missing, survivor))


def _shows_life(name: str, outage: _Outage) -> bool:
    data = outage.root.finding.data
    answering = chain(
        (node.name for node in outage.nodes),
        (host.name for host in outage.unreachable if host.kind not in _NO_ANSWER),
        data.names if isinstance(data, Alive) else (),
        *map(_answering_peers, outage.nodes),
    )
    return name in answering or any(map(_device_votes_elsewhere, outage.nodes))


def _device_votes_elsewhere(node: PveNode) -> bool:
    """A quorum device that withholds its vote has usually given it to the other side.

    It also withholds it from a partition that would be too small even with that vote."""
    quorum, device = node.facts.get(QuorumState), node.facts.get(QdeviceState)
    if isinstance(quorum, Unknown) or (isinstance(device, QdeviceState) and device.out_of_reach):
        return False
    running = node.facts.get(RunningMap)
    if isinstance(running, RunningMap) and not quorum.lacks_only_device_vote(running):
        return False
    return not quorum.quorate and any(voter.device.startswith("A,NV") for voter in quorum.voters)


def _answering_peers(node: PveNode) -> Iterator[str]:
    """Yields the nodes from which this one has lately had any packet."""
    ring, running = node.facts.get(Membership), node.facts.get(RunningMap)
    routes, paths, pings = (node.facts.get(kind) for kind in (Routes, PacketPaths, Pings))
    if isinstance(ring, Membership):
        yield from (peer.name for peer in ring.absent if peer.connected or peer.one_way)
    if isinstance(routes, Routes) and isinstance(running, RunningMap):
        for route in routes.routes:
            owner = running.owner(route.peer_in_nodelist)
            if owner and not route.gateway and route.neighbour_state == "REACHABLE":
                yield owner.name
    if isinstance(paths, PacketPaths):
        for path in paths.trails:
            if path.arrived or path.misdirected or path.unlisted_source or paths.foreign_flows:
                yield path.name
    if isinstance(pings, Pings):
        yield from (ping.node for ping in pings.pings if ping.answered or ping.answering_macs)


_IN_ORDER: tuple[Callable[[_Outage], _Way | None], ...] = (
    _awaited_node,
    _separate_node,
    _outsider,
    _newer_database,
    _wrong_conf,
    _old_settings,
    _missing_nodes,
)
