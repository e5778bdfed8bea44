"""Defines the state of the cluster as Pacemaker sees it on this node: `crm_mon -1r --output-as=xml`."""

from __future__ import annotations

import re
from collections.abc import Iterable
from typing import NamedTuple, TypeVar

from hadoctor.facts.compared import NOT_COMPARED, STATE, Field, Nature, compared
from hadoctor.facts.node.inapplicable import NOT_PASTED
from hadoctor.facts.stored_names import stored_as
from hadoctor.host_name import short_name

T = TypeVar("T")


@compared("node {name}", feature_set=NOT_COMPARED)
@stored_as(standby_on_fail="on_fail")
class NodeState(NamedTuple):
    name: str
    online: bool
    standby: bool = False
    maintenance: bool = False
    pending: bool = False
    """Whether the node is joining, or is stuck while joining."""
    unclean: bool = False
    """Whether its state is unknown, so that it must be fenced."""
    type: str = "member"
    """member, remote, ping or unknown."""
    feature_set: str = ""
    id: str = ""
    standby_on_fail: bool = False
    """Whether it is on standby because a resource has failed there (`on-fail=standby`)."""
    health: str = ""
    """red, yellow or green; empty if nothing reports its health."""
    leaving: bool = False
    """Whether its Pacemaker is shutting down."""

    @property
    def is_steady_member(self) -> bool:
        """Returns whether it is a member that is neither joining nor leaving."""
        return self.online and not (self.pending or self.unclean or self.leaving)

    @property
    def fault(self) -> str:
        """Returns what prevents it from running resources; empty if nothing does."""
        if self.unclean:
            return "unclean"
        if self.pending:
            return "pending"
        if not self.online:
            return "offline"
        if self.standby:
            return "on standby"
        return "in maintenance" if self.maintenance else ""


@stored_as(parent_kind="around")
class ResourceState(NamedTuple):
    """One instance of a primitive."""

    id: str
    """An instance of a unique clone ends with its number: `ping:1`."""
    agent: str
    role: str
    """Stopped, Started, Promoted (Master), Unpromoted (Slave), Starting, Stopping …; empty if only
    its failures are known."""
    nodes: tuple[str, ...] = ()
    """The nodes on which it is active."""
    target_role: str = ""
    """As configured; empty means that it should be started."""
    orphaned: bool = False
    blocked: bool = False
    managed: bool = True
    failed: bool = False
    ignored: bool = False
    """Whether its failure is ignored, as configured."""
    parent_kind: str = ""
    """The innermost container of the resource: group, clone or bundle; empty at the top level."""
    parents: tuple[str, ...] = ()
    """The IDs of everything that contains it, outermost first."""
    disabled: bool = False
    """Whether the configuration stops something that contains it."""
    locked_to: str = ""
    """The node for which shutdown-lock reserves it."""

    @property
    def active(self) -> bool:
        return bool(self.nodes)

    @property
    def is_in_transition(self) -> bool:
        return self.role in ("Starting", "Stopping", "Promoting", "Demoting", "Migrating")

    @property
    def is_clone_instance(self) -> bool:
        """Returns whether it is an instance of a clone or bundle."""
        # Two containers mean a group inside a clone.
        return self.parent_kind in ("clone", "bundle") or len(self.parents) > 1


class Observation(NamedTuple):
    """What a node showed when it was asked why an action has failed there."""

    text: str
    """A clause, such as "its unit is masked"."""
    advice: str = ""
    is_lasting: bool = False
    """Whether it is so now, and would let the action fail again."""
    is_silence: bool = False
    """Whether it only says that nothing was found."""
    is_gone: bool = False
    """Whether what the error names was checked again, and is in order now."""
    is_outdated: bool = False
    """Whether it says that the service's files have changed since, which may have been the correction."""
    is_about_connection: bool = False
    """Whether it is about a connection of the action, which ends with that action."""
    is_untested: bool = False
    """Whether it says that the error is not recent, and that its cause was not checked again."""


class Failure(NamedTuple):
    """A failed action that nobody has cleaned up yet."""

    resource: str
    task: str
    node: str
    code: int
    """The agent's exit code (OCF)."""
    meaning: str = ""
    """In Pacemaker's words, e.g. not installed."""
    reason: str = ""
    """The agent's message."""
    status: str = "complete"
    """complete, Timed Out, Error …"""
    interval: int = 0
    """In milliseconds; 0 for an action that does not recur."""
    when: str = ""
    """The time as crm_mon prints it."""
    logged: tuple[str, ...] = ()
    """The log lines in which its agent or unit explained the failure. Only the node where it failed has
    them."""
    log: str = ""
    """The file or command that the first of these lines comes from."""
    by_service: bool = False
    """Whether that line is from the service itself, and so outranks the exit code and the exit reason."""
    ending: str = ""
    """`stopped` or `crashed`, if the logs show why a monitor did not find the service."""
    logged_before: tuple[str, ...] = ()
    """If the action was part of the recovery from a failed monitor: the lines that explain that monitor."""
    observed: tuple[Observation, ...] = ()
    """What the node shows beyond these lines, the most telling first. Only that node has them."""
    last_line: str = ""
    """If nothing is `logged`: what its agent logged last, at whatever level."""


class Operation(NamedTuple):
    """An action that has no result yet."""

    resource: str
    task: str
    node: str
    seconds: int
    """The seconds since the action began; 0 if that is unknown."""
    logged: tuple[str, ...] = ()
    """The errors that its service has logged so far. Only the node where it runs has them."""
    log: str = ""
    awaited: str = ""
    """What its agent or unit waits for, such as a command in quotation marks."""
    observed: tuple[Observation, ...] = ()
    """What keeps its service from starting. Some agents wait for it until their timeout."""


class FailCount(NamedTuple):
    """How often a resource has failed on a node. INFINITY is 1000000."""

    resource: str
    node: str
    failures: int
    threshold: int = 0
    """migration-threshold; 0 if there is none."""
    age: int | None = None
    """Seconds since the last failure; None if that is unknown."""


class Ban(NamedTuple):
    """A location constraint of -INFINITY."""

    id: str
    resource: str
    node: str


class Attribute(NamedTuple):
    """A node attribute."""

    node: str
    name: str
    value: str


def relevant_attributes(attributes: Iterable[Attribute]) -> tuple[Attribute, ...]:
    """Returns the node attributes that rules use. Others are not kept, as they may hold anything."""
    return tuple(
        attribute
        for attribute in attributes
        if attribute.name.startswith(("ping", "master-", "readable"))
        or attribute.name.endswith("-data-status")
        or (
            attribute.name.startswith("hana_")
            and attribute.name.endswith(("_roles", "_sync_state"))
        )
        or (attribute.name.startswith("hana_") and attribute.value == "SFAIL")
    )


def is_real_name(node: str) -> bool:
    """Returns whether a node in pasted text has a name, and not just an ID or a blanked name."""
    return bool(re.fullmatch(r"(?i)(?!(?:x+|\d+|redacted)$)\w[\w-]*", short_name(node)))


class NoCluster(NamedTuple):
    """A tool could not get the status, because Pacemaker does not run on this node."""

    line: str
    """The tool's error message."""


# For mypy, an assignment inside a NamedTuple would be a field.
NoCluster.ABSENT = NOT_PASTED.why  # type: ignore[attr-defined]


class OtherPartitions(NamedTuple):
    """The nodes that this node does not list as members, although their own output shows that they run.
    Those whose name is unknown are called `node ID`."""

    nodes: tuple[str, ...]
    own: tuple[str, ...] = ()
    """The members of this node's partition."""


OtherPartitions.ABSENT = "only for the pasted status of several nodes"  # type: ignore[attr-defined]


def _count_instances(resources: tuple[ResourceState, ...]) -> dict[str, int]:
    """Returns the number of running instances of each resource."""
    counts = dict.fromkeys((resource.id for resource in resources), 0)
    for resource in resources:
        counts[resource.id] += len(resource.nodes)
    return counts


def _describe_failures(failures: tuple[Failure, ...]) -> tuple[str, ...]:
    """Returns a description of each failure."""
    return tuple(
        f"failed {failure.task} of {failure.resource} on {failure.node}" for failure in failures
    )


@compared(
    "cluster",
    other_fields=NOT_COMPARED,
    quorate=STATE,
    nodes=STATE,
    resources=Field(
        "running instances of {}", Nature.STATE, convert=_count_instances, may_be_incomplete=True
    ),
    failures=Field("{}", Nature.STATE, convert=_describe_failures),
)
@stored_as(
    missing_parts="unshown",
    in_transition="at_work",
    failed_probes="unfit",
    has_mixed_releases="mixed",
    stop_all_resources="stopped",
    fencing_enabled="fencing",
    changed_while_probing="changed",
    inactive_instances="inactive",
    unparsed_failures="quoted",
    pending_resources="pending",
    pending_operations="operations",
)
class ClusterState(NamedTuple):
    dc: str
    """The name of the designated controller; empty if there is none."""
    quorate: bool = True
    has_mixed_releases: bool = False
    """Whether the nodes run different releases of Pacemaker, according to the DC."""
    maintenance: bool = False
    fencing_enabled: bool = True
    """Whether fencing is enabled (stonith-enabled)."""
    stop_all_resources: bool = False
    """The cluster property stop-all-resources."""
    no_quorum_policy: str = "stop"
    nodes: tuple[NodeState, ...] = ()
    resources: tuple[ResourceState, ...] = ()
    failures: tuple[Failure, ...] = ()
    fail_counts: tuple[FailCount, ...] = ()
    bans: tuple[Ban, ...] = ()
    pending_resources: tuple[str, ...] = ()
    """Resources with a running operation."""
    failed_probes: tuple[Failure, ...] = ()
    """Errors from the first probe of an agent on a node. The cluster then does not run the resource
    there, but does not count this as a failure."""
    in_transition: bool = False
    """Whether the designated controller is still acting, so that stopped resources may start next. Also
    true if the cluster changed while the probes ran."""
    starting: bool = False
    """Whether there is no designated controller yet because Pacemaker has only just started here."""
    pending_operations: tuple[Operation, ...] = ()
    changed_while_probing: bool = False
    """Whether nodes or resources changed while the probes ran, so that other facts may not match."""
    attributes: tuple[Attribute, ...] = ()
    """The node attributes that `relevant_attributes` keeps."""
    lacks_fence_device: bool = False
    """Whether pcs warns that fencing is enabled without a device."""
    inactive_instances: int = 0
    """For a pasted status that lists no resources and only says that none is active: the number of instances
    that should run."""
    missing_parts: tuple[str, ...] = ()
    """The parts that a pasted status does not show: always the configuration, and maybe `dc`, `nodes` or
    `resources`. Empty for the status of a live node."""
    unparsed_failures: tuple[str, ...] = ()
    """The entries of a pasted status that mention a failure, but fit none of the other fields."""

    @property
    def is_pasted(self) -> bool:
        """Returns whether the status comes from pasted text, and so is incomplete."""
        return bool(self.missing_parts)

    @property
    def leftover_nodes(self) -> tuple[NodeState, ...]:
        """Returns the offline entries of nodes that are online under another ID."""
        # The author of a pasted status may have given different nodes the same placeholder.
        online = {
            node.name
            for node in self.nodes
            if node.online and (is_real_name(node.name) or not self.is_pasted)
        }
        offline = (node for node in self.nodes if node.type == "member" and not node.online)
        return tuple(node for node in offline if node.name in online)

    @property
    def online_names(self) -> frozenset[str]:
        """Returns the names of the nodes that are online and not unclean."""
        return frozenset(node.name for node in self.nodes if node.online and not node.unclean)

    @property
    def promoted_clone_count(self) -> int:
        """Returns how many clones have a promoted instance."""
        promoted = (
            instance for instance in self.resources if instance.role in ("Promoted", "Master")
        )
        # A clone is identified by the outermost container, or by the primitive if the status shows none.
        return len(
            {instance.parents[:1] or without_instance_number(instance.id) for instance in promoted}
        )

    def name_of(self, nodeid: int) -> str | None:
        """Returns Pacemaker's name for the node with a corosync ID. The nodelist may have no names."""
        return next((node.name for node in self.nodes if nodeid and node.id == str(nodeid)), None)

    def merged(self, later: ClusterState) -> ClusterState:
        """Returns this pasted status combined with a later piece. If both show the same node, resource or
        summary, only the later piece counts, unless it merely repeats a part of this one."""
        if self._shown_items() & later._shown_items():
            is_whole = {"dc", "resources"}.isdisjoint(later.missing_parts)
            if is_whole or not later._states() <= self._states():
                return later
            later = later._replace(nodes=(), resources=())
        summary = self if "dc" in later.missing_parts else later
        return summary._replace(
            nodes=_union(self.nodes, later.nodes),
            failures=_union(self.failures, later.failures),
            fail_counts=_union(self.fail_counts, later.fail_counts),
            bans=_union(self.bans, later.bans),
            pending_resources=_union(self.pending_resources, later.pending_resources),
            failed_probes=_union(self.failed_probes, later.failed_probes),
            attributes=_union(self.attributes, later.attributes),
            unparsed_failures=_union(self.unparsed_failures, later.unparsed_failures),
            resources=tuple(
                resource for resource in self.resources + later.resources if resource.role
            ),
            maintenance=self.maintenance or later.maintenance,
            stop_all_resources=self.stop_all_resources or later.stop_all_resources,
            lacks_fence_device=self.lacks_fence_device or later.lacks_fence_device,
            missing_parts=tuple(part for part in self.missing_parts if part in later.missing_parts),
        ).with_failed_resources()

    def _states(self) -> set[tuple[object, ...]]:
        """Returns the state of each node and resource, without the details that only some commands show."""
        return {
            *((node.name, node.online, node.standby, node.maintenance) for node in self.nodes),
            *(
                (item.id, item.role, item.nodes, item.failed)
                for item in self.resources
                if item.role
            ),
        }

    def _shown_items(self) -> set[tuple[str, str]]:
        """Returns what this status shows: the summary with the DC, each node and each resource."""
        return {
            *(() if "dc" in self.missing_parts else [("dc", "")]),
            *(("node", node.name) for node in self.nodes),
            *(("resource", resource.id) for resource in self.resources if resource.role),
        }

    def with_failed_resources(self) -> ClusterState:
        """Returns a pasted status whose resources are completed from its failures.

        Old releases show a blocked resource as failed and unmanaged, so such a resource with a failed stop
        is marked as blocked. A failed resource may also be hidden in a clone or cut off from the text; it
        is then added without a role."""
        failed_to_stop = {
            without_instance_number(failure.resource)
            for failure in self.failures
            if failure.task == "stop"
        }
        resources = [
            resource._replace(blocked=True)
            if resource.failed
            and not resource.managed
            and without_instance_number(resource.id) in failed_to_stop
            else resource
            for resource in self.resources
        ]
        failed = {
            without_instance_number(entry.resource)
            for entries in (self.failures, self.fail_counts)
            for entry in entries
        }
        unlisted = sorted(failed - {without_instance_number(resource.id) for resource in resources})
        return self._replace(
            resources=(*resources, *(ResourceState(name, "", "") for name in unlisted))
        )


def _union(earlier: tuple[T, ...], later: tuple[T, ...]) -> tuple[T, ...]:
    return tuple(dict.fromkeys(earlier + later))


def without_instance_number(name: str) -> str:
    """Returns the ID of a resource without the instance number: `ping:1` becomes `ping`."""
    head, colon, number = name.rpartition(":")
    return head if colon and number.isdecimal() else name
