"""Reads the CIBs that meet at a join, and finds those that must not win.

Pacemaker keeps the CIB with the highest version. Quorum, content and the order of the starts do not count."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from copy import copy
from functools import cached_property
from itertools import pairwise
from typing import NamedTuple

from hadoctor.collect.inputs.node_subjects import pacemaker_of
from hadoctor.collect.inputs.snapshot import NodeText
from hadoctor.collect.probe.changes.cib import (
    DAEMONS,
    differ_by_hand,
    is_automatic,
    is_written_by_pacemaker,
    objects_of,
    read_versions,
    version_number,
    versions_since_split,
)
from hadoctor.collect.probe.configuration import CIB_PATH, CONF_PATH
from hadoctor.collect.probe.pacemaker import live_cib
from hadoctor.collect.probe.routes.interfaces import own_interfaces
from hadoctor.collect.probe.world import World
from hadoctor.collect.probe.xml_output import parse_xml_output
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.logs.events import shorten_and_mask
from hadoctor.host_name import short_name
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.versions.descriptions import describe_edit
from hadoctor.model.versions.edits import changed_parts, split_into_edits
from hadoctor.phrase import listed
from hadoctor.repair.observe.conf_checks import parse_conf
from hadoctor.repair.observe.status import ClusterStatus, NodeAccess, NodeStatus, PacemakerStatus
from hadoctor.repair.work.actions import PACEMAKER
from hadoctor.syntax.element import Element
from hadoctor.syntax.xml_output import render
from hadoctor.target import Targets

LAST_UNIT_MESSAGE = (
    "journalctl",
    "-q",
    "-b",
    "-n1",
    "-oshort-unix",
    "_PID=1",
    "UNIT=pacemaker.service",
)
_ABSENT = (Missing.NO_FILE, Missing.NOT_INSTALLED)
_RECORD_OF_PRIMARY = re.compile(r"_REPL_INFO$|-data-status$|^master-|^lpa_")
"""The permanent attributes by which agents remember the primary."""
_AUTOMATIC_EPOCHS = 10
"""Pacemaker raises the epoch of a new CIB less often than this, apart from once for each node."""


class PartitionCib:
    """The CIB of the nodes whose Pacemakers work together, or that of a stopped node."""

    def __init__(
        self, nodes: tuple[str, ...], root: Element, world: World, status: NodeStatus
    ) -> None:
        self.nodes, self._root, self._world, self._status = nodes, root, world, status
        self.version = version_number(root)
        self.resources = resource_ids(root)
        self._trusts_hacluster = True

    def distrusting_hacluster(self) -> PartitionCib:
        """Returns the same CIB, in which each write under that name counts as an edit."""
        other = copy(self)
        other._trusts_hacluster = False
        return other

    @property
    def serving_members(self) -> int:
        """Returns the size of the partition if it runs resources, otherwise 0."""
        polled = self._status.pacemaker
        if not isinstance(polled, PacemakerStatus):
            return 0
        online = polled.cluster.online_names
        services = (item for item in polled.cluster.resources if "stonith:" not in item.agent)
        joined = sum(
            node.is_steady_member for node in polled.cluster.nodes if node.type == "member"
        )
        is_formed = self._status.quorate and 2 * joined > len(self._status.members)
        serves = is_formed or any(online.intersection(item.nodes) for item in services)
        return len(self._status.members) if serves else 0

    @cached_property
    def xml(self) -> bytes:
        return render(self._root, 0).encode("utf-8", "replace")

    def configuration(self, access: NodeAccess) -> Pacemaker | None:
        return pacemaker_of(NodeText("cib.xml", self.xml), access.targets[self.nodes[0]])

    @property
    def schema(self) -> str:
        return self._root.get("validate-with") or "none"

    @property
    def node_names(self) -> tuple[str, ...]:
        return _node_names(self._root)

    @cached_property
    def _history(self) -> list[Element] | Unknown:
        return _stored_versions(self._world)

    def lacks(self, other: PartitionCib) -> frozenset[str]:
        """Returns the resources of another CIB that this one lacks, unless somebody has deleted them here."""
        missing = other.resources - self.resources
        if not missing or self.version[0] != other.version[0] or isinstance(self._history, Unknown):
            return missing
        return missing.difference(*map(resource_ids, self._history))

    def differs_from(self, other: PartitionCib) -> bool:
        return differ_by_hand(self._root, other._root)

    def contradicts_primary_of(self, other: PartitionCib) -> bool:
        """Returns whether the other partition has a primary, and the agents' records of it differ here."""
        cluster = other._status.cluster
        if cluster is None or not cluster.promoted_clone_count:
            return False
        parts = changed_parts(objects_of(self._root), objects_of(other._root))
        return any(_RECORD_OF_PRIMARY.search(part.name) for part in parts)

    def descends_from(self, other: PartitionCib) -> bool:
        """Returns whether this CIB has once had the content of the other."""
        earlier = () if isinstance(self._history, Unknown) else self._history
        is_erased = self.version[0] != other.version[0] and bool(other.resources - self.resources)
        return not is_erased and not all(
            differ_by_hand(cib, other._root) for cib in (self._root, *earlier)
        )

    @property
    def was_edited_without_quorum(self) -> bool:
        history = self._history
        if isinstance(history, Unknown) or self._was_written_after_stop is not False:
            return True
        return self._was_raised_without_quorum([*history, self._root])

    def _was_raised_without_quorum(self, versions: Sequence[Element]) -> bool:
        """Returns whether somebody has raised the version since it was last written with quorum."""
        for newer, older in pairwise(reversed(versions)):
            is_raised = version_number(newer) > version_number(older)
            if newer.get("have-quorum") == "1" and is_raised:
                return False
            if is_raised and not self._is_by_pacemaker(newer):
                return True
            if newer.get("have-quorum") == "1" and older.get("have-quorum") != "1":
                return False
        return False

    def _is_by_hand(self, cib: Element) -> bool:
        return cib.get("update-client") is not None and not self._is_by_pacemaker(cib)

    def _is_by_pacemaker(self, head: Element) -> bool:
        """`head` may be only the root element of a version, whose content is then looked up."""
        if head.get("update-client") in DAEMONS:
            return True
        if not self._trusts_hacluster or isinstance(self._history, Unknown):
            return False
        for older, newer in pairwise((None, *self._history, self._root)):
            if newer is not None and version_number(newer) == version_number(head):
                return is_written_by_pacemaker(newer, older)
        return False

    @cached_property
    def _was_written_after_stop(self) -> bool | Unknown:
        """An edit with CIB_file leaves the author and have-quorum as they were, so only its time shows it."""
        if PACEMAKER in self._status.running:
            return False
        entry, file = self._world.run(*LAST_UNIT_MESSAGE), self._world.stat(CIB_PATH)
        for answer in (file, entry):
            if isinstance(answer, Unknown) and answer.kind not in _ABSENT:
                return answer
        if isinstance(entry, Unknown) or isinstance(file, Unknown):
            return False
        seconds = re.match(r"\d+\.\d+", entry.out)
        return seconds is not None and file.modified > float(seconds[0])

    def edits_beyond(self, other: PartitionCib) -> list[str]:
        """Describes what a win of this CIB would change in the other, apart from whole resources."""
        old, new = objects_of(other._root), objects_of(self._root)
        return [
            shorten_and_mask(describe_edit(edit, old, new), 60)
            for edit in split_into_edits(old, new)
            if not is_automatic(edit, by_daemon=False)
            and all(part.tag or part.key.section == "constraints" for part in edit)
        ]

    def sign_of_danger(self, cluster_size: int) -> str:
        """Returns why this CIB may wrongly win against those that cannot be read; empty without a sign.

        The same signs on the nodes that cannot be read go unnoticed."""
        if 2 * self.serving_members > cluster_size:
            return ""
        if not self.resources and self.version[0]:
            return "was erased"
        if isinstance(self._history, Unknown):
            return f"may have been edited ({self._history.why})"
        if isinstance(self._was_written_after_stop, Unknown):
            return f"may have been edited ({self._was_written_after_stop.why})"
        versions = [*self._history, self._root]
        if self.resources:
            # Only in a pair can both sides have quorum.
            is_edited = self.was_edited_without_quorum or (
                cluster_size == 2 and self._was_edited_in_split_brain()
            )
            return "was edited while the node was cut off" if is_edited else ""
        is_high = self.version[1] > _AUTOMATIC_EPOCHS + cluster_size
        return "is empty, but was edited" if is_high or any(map(self._is_by_hand, versions)) else ""

    def _was_edited_in_split_brain(self) -> bool:
        """Returns whether an edit came after the loss of a node that nobody has stopped or fenced."""
        inputs = versions_since_split(self._world)
        if isinstance(inputs, Unknown):
            return True
        if not inputs or self._root.get("dc-uuid") not in (None, inputs[0].get("dc-uuid")):
            return False  # Another node has led the cluster since.
        return any(
            version_number(newer) > version_number(older) and self._is_by_hand(newer)
            for newer, older in pairwise(inputs)
        )


class WrongCib(NamedTuple):
    nodes: tuple[str, ...]
    why: str
    is_dispensable: bool
    """Whether it is clear enough that another CIB is the right one, so that this one may be set aside."""


def resource_ids(cib: Element) -> frozenset[str]:
    return frozenset(item.id for item in cib.walk() if item.tag in ("primitive", "bundle"))


def parse_cib(data: bytes | Unknown) -> Element | None:
    if isinstance(data, Unknown):
        return None
    return parse_xml_output(CIB_PATH, data.decode("utf-8", "replace"))


def listed_nodes(world: World, targets: Targets) -> tuple[str, ...]:
    """Returns all nodes of the cluster by a node's corosync.conf, or without a nodelist by its CIB."""
    text = world.read(CONF_PATH)
    conf = None if isinstance(text, Unknown) else parse_conf(text, targets)
    if conf and conf.nodes:
        return tuple(node.label for node in conf.nodes)
    cib = parse_cib(world.read(CIB_PATH))
    return () if cib is None else _node_names(cib)


def unread_nodes(access: NodeAccess, status: ClusterStatus, node: str) -> list[str]:
    """Returns the nodes of `node`'s cluster that cannot be asked."""
    asked = status.nodes
    names = listed_nodes(access.world(node), access.targets[node])
    if not names and len(asked) == 1:
        return list(status.lost) or ["the other nodes"]
    # The nodelist may have other names for the hosts, so the numbers decide.
    unread_count = len(names) - len(asked)
    if unread_count <= 0:
        return list(status.lost)
    short = {short_name(name) for name in asked}
    others = [name for name in names if name not in asked and short_name(name) not in short]
    if len(others) > unread_count:
        found = {name for host in asked for name in _names_by_address(access, host)}
        others = [name for name in others if name not in found] or others
    return others[-unread_count:]


def _names_by_address(access: NodeAccess, host: str) -> list[str]:
    """Returns the nodes in a host's nodelist that have one of its addresses."""
    world = access.world(host)
    text, interfaces = world.read(CONF_PATH), own_interfaces(world)
    conf = None if isinstance(text, Unknown) else parse_conf(text, access.targets[host])
    if conf is None or isinstance(interfaces, Unknown):
        return []
    return [node.label for node in interfaces.nodes_here(conf)]


def read_cibs(
    access: NodeAccess, status: ClusterStatus, names: Iterable[str]
) -> list[PartitionCib] | Unknown:
    """Returns the CIBs of these nodes. A node that has never run Pacemaker has none."""
    cibs: list[PartitionCib] = []
    for name in sorted(names):
        if any(name in cib.nodes for cib in cibs):
            continue
        world, node = access.world(name), status.nodes[name]
        live = parse_cib(live_cib(world)) if PACEMAKER in node.running else None
        root = _stored_cib(world) if live is None else live
        if isinstance(root, Unknown) or (root is None and PACEMAKER in node.running):
            why = root.why if isinstance(root, Unknown) else "cibadmin does not answer"
            return Unknown(f"the CIB of {name} cannot be read: {why}")
        if root is not None:
            sharing = status.partition(name).intersection(status.running(PACEMAKER))
            nodes = sorted({name, *(() if live is None else sharing)})
            cibs.append(PartitionCib(tuple(nodes), root, world, node))
    return cibs


def right_cib(cibs: Sequence[PartitionCib]) -> PartitionCib | None:
    """Returns the CIB that the cluster should keep: the one in service, or else the latest complete one."""

    def rank(cib: PartitionCib) -> tuple[object, ...]:
        is_complete = not any(cib.lacks(other) for other in cibs)
        return bool(cib.resources), cib.serving_members, is_complete, cib.version

    return max(cibs, key=rank, default=None)


def wrong_cibs(cibs: Sequence[PartitionCib]) -> Iterator[WrongCib]:
    """Yields each CIB that would replace the right one, or whose own resources would be lost.

    A person must choose, and so no CIB is dispensable, in these cases:

    * The CIB in service is the outdated one.
    * Both sides of a split brain were edited.
    * The other CIB has resources of its own, and no majority runs the right one."""
    right = right_cib(cibs)
    if right is None or not right.resources:
        return
    for cib in (cib for cib in cibs if cib is not right):
        own, missing = sorted(right.lacks(cib)), sorted(right.resources - cib.resources)
        subject, others = f"the CIB on {listed(cib.nodes)}", listed(right.nodes)
        would_win = cib.version >= right.version and cib.differs_from(right)
        if (
            would_win
            and cib.resources
            and cib.descends_from(right)
            and not cib.was_edited_without_quorum
        ):
            why = f"{subject} has later edits than the one in service on {others}, which would take effect"
            yield WrongCib(cib.nodes, why, is_dispensable=False)
            continue
        if not own and _are_rivals(right, cib):
            why = f"{subject} and the one on {others} were both edited, and the edits of one would be lost"
            yield WrongCib(cib.nodes, why, is_dispensable=False)
            continue
        if would_win:
            loss = f", and lacks {listed(missing)}" if missing else ""
            gain = f"; only it has {listed(own)}" if own else ""
            why = f"{subject} would replace the one on {others}{loss}{gain}"
            if cib.resources and (edits := cib.edits_beyond(right)):
                why += f"; its other differences: {listed(edits, 3)}"
        elif not own and cib.version >= right.version and cib.contradicts_primary_of(right):
            why = (
                f"{subject} would replace the one on {others}, and may specify a different primary"
            )
        elif own:
            why = f"only {subject} has {listed(own)}, and the one on {others} would replace it"
        else:
            continue
        is_outvoted = right.serving_members > cib.serving_members and 2 * len(right.nodes) > sum(
            len(other.nodes) for other in cibs
        )
        yield WrongCib(cib.nodes, why, not own or is_outvoted)


def _are_rivals(right: PartitionCib, other: PartitionCib) -> bool:
    """Returns whether two CIBs have diverged, and only its version speaks for the `right` one."""
    if (right.serving_members, right.resources) != (other.serving_members, other.resources):
        return False
    was_apart = bool(right.serving_members) or right.was_edited_without_quorum
    return was_apart and not right.descends_from(other)


def _stored_cib(world: World) -> Element | Unknown | None:
    """Returns what Pacemaker will load. Without a usable cib.xml, that is its latest backup."""
    data = world.read(CIB_PATH)
    if isinstance(data, Unknown) and data.kind is not Missing.NO_FILE:
        return data
    if (root := parse_cib(data)) is not None:
        return root
    backups = _stored_versions(world)
    return backups if isinstance(backups, Unknown) else next(reversed(backups), None)


def _stored_versions(world: World) -> list[Element] | Unknown:
    """Returns the latest backups and cib.xml, the oldest first."""
    versions = read_versions(world, 0)
    if isinstance(versions, Unknown):
        return versions
    return [version.cib for version in versions if not version.is_scheduler_input]


def _node_names(cib: Element) -> tuple[str, ...]:
    nodes = ((key.name, item) for key, item in objects_of(cib).items() if key.section == "nodes")
    return tuple(name for name, node in nodes if node.get("type") != "remote")
