"""The state of the cluster as Pacemaker sees it on this node: `crm_mon -1r --output-as=xml`."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from functools import lru_cache
from typing import Any, NamedTuple

from hadoctor.facts.compared import STATE, VARYING, Field, Nature, compared, varying
from hadoctor.phrase import listed

RESULTS = {
    0: "ok",
    1: "error",
    2: "invalid parameter",
    3: "unimplemented feature",
    4: "insufficient privileges",
    5: "not installed",
    6: "not configured",
    7: "not running",
    8: "promoted",
    9: "promoted (failed)",
}
"""The exit codes of agents, in Pacemaker's words."""


@compared("node {name}", feature_set=VARYING)
class NodeState(NamedTuple):
    name: str
    online: bool
    standby: bool = False
    maintenance: bool = False
    pending: bool = False
    """It is joining, or is stuck while joining."""
    unclean: bool = False
    """Its state is unknown, so it must be fenced."""
    type: str = "member"
    """member, remote, ping or unknown."""
    feature_set: str = ""
    id: str = ""
    on_fail: bool = False
    """On standby because a resource has failed there (`on-fail=standby`)."""
    health: str = ""
    """red, yellow or green; empty if nothing reports its health."""
    leaving: bool = False
    """Its Pacemaker is shutting down."""

    @property
    def steady(self) -> bool:
        """Returns whether it is a member that is neither joining nor leaving."""
        return self.online and not (self.pending or self.unclean or self.leaving)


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
    around: str = ""
    """The kind of the innermost group, clone or bundle that contains it; empty at the top level."""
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
    def changing(self) -> bool:
        return self.role in ("Starting", "Stopping", "Promoting", "Demoting", "Migrating")

    @property
    def copied(self) -> bool:
        """Returns whether it is an instance of a clone or bundle."""
        return self.around in ("clone", "bundle") or len(self.parents) > 1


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
    """The lines with which its agent or unit explained it. Only the node where it failed has them."""
    log: str = ""
    """The file or command that they come from."""


class Operation(NamedTuple):
    """An action that has no result yet."""

    resource: str
    task: str
    node: str
    seconds: int
    """Since it began; 0 if that is unknown."""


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
    node: str
    name: str
    value: str


def telling(attributes: Iterable[Attribute]) -> tuple[Attribute, ...]:
    """Those that rules understand. Others are not kept, as they may hold anything."""
    return tuple(
        attribute
        for attribute in attributes
        if attribute.name.startswith("ping")
        or (attribute.name.startswith("hana_") and attribute.name.endswith("_roles"))
    )


class NoCluster(NamedTuple):
    """A tool could not get the status, because Pacemaker does not run on this node."""

    line: str


def _active(resources: tuple[ResourceState, ...]) -> dict[str, int]:
    found = dict.fromkeys((resource.id for resource in resources), 0)
    for resource in resources:
        found[resource.id] += len(resource.nodes)
    return found


def _failed(failures: tuple[Failure, ...]) -> tuple[str, ...]:
    return tuple(
        f"failed {failure.task} of {failure.resource} on {failure.node}" for failure in failures
    )


@compared(
    "cluster",
    whole=VARYING,
    quorate=STATE,
    nodes=STATE,
    resources=Field("running instances of {}", Nature.STATE, read=_active, partial=True),
    failures=Field("{}", Nature.STATE, read=_failed),
)
class ClusterState(NamedTuple):
    dc: str
    """The name of the designated controller; empty if there is none."""
    quorate: bool = True
    mixed: bool = False
    """Whether the nodes run different releases of Pacemaker, according to the DC."""
    maintenance: bool = False
    fencing: bool = True
    stopped: bool = False
    """stop-all-resources."""
    no_quorum_policy: str = "stop"
    nodes: tuple[NodeState, ...] = ()
    resources: tuple[ResourceState, ...] = ()
    failures: tuple[Failure, ...] = ()
    fail_counts: tuple[FailCount, ...] = ()
    bans: tuple[Ban, ...] = ()
    pending: tuple[str, ...] = ()
    """Resources with a running operation."""
    unfit: tuple[Failure, ...] = ()
    """Errors from the first probe of an agent on a node. The cluster then does not run the resource
    there, but does not count this as a failure."""
    at_work: bool = False
    """Whether the designated controller is still acting, so that stopped resources may start next; or
    `changed`."""
    starting: bool = False
    """Whether there is no designated controller yet because Pacemaker has only just started here."""
    operations: tuple[Operation, ...] = ()
    changed: bool = False
    """Whether nodes or resources changed while the probes ran, so that other facts may not match."""
    attributes: tuple[Attribute, ...] = ()
    """See `telling`."""
    lacks_fence_device: bool = False
    """Whether pcs warns that fencing is enabled without a device."""
    inactive: int = 0
    """How many instances should run, if a pasted status only says that none is active."""
    unshown: tuple[str, ...] = ()
    """What a pasted status leaves out: always the configuration, and maybe dc, nodes or resources."""

    @property
    def sure(self) -> frozenset[str]:
        """The nodes whose state the cluster knows."""
        return frozenset(node.name for node in self.nodes if node.online and not node.unclean)

    @property
    def primaries(self) -> int:
        """How many clones have a promoted instance."""
        promoted = (copy for copy in self.resources if copy.role in ("Promoted", "Master"))
        return len({copy.parents[:1] or plain(copy.id) for copy in promoted})

    def name_of(self, nodeid: int) -> str | None:
        """Pacemaker's name for the node with a corosync ID, as the nodelist may have no names."""
        return next((node.name for node in self.nodes if nodeid and node.id == str(nodeid)), None)

    def merged(self, later: ClusterState) -> ClusterState:
        """With another piece of a pasted status. If both show the same things, only the later counts."""
        if self._subjects() & later._subjects():
            return later
        lists = ("nodes", "failures", "fail_counts", "bans", "pending", "unfit", "attributes")
        both: dict[str, Any] = {
            name: tuple(dict.fromkeys(getattr(self, name) + getattr(later, name))) for name in lists
        }
        summary = self if "dc" in later.unshown else later
        return summary._replace(
            **both,
            resources=tuple(one for one in self.resources + later.resources if one.role),
            maintenance=self.maintenance or later.maintenance,
            stopped=self.stopped or later.stopped,
            lacks_fence_device=self.lacks_fence_device or later.lacks_fence_device,
            unshown=tuple(one for one in self.unshown if one in later.unshown),
        ).completed()

    def _subjects(self) -> set[tuple[str, str]]:
        return {
            *(() if "dc" in self.unshown else [("dc", "")]),
            *(("node", node.name) for node in self.nodes),
            *(("resource", resource.id) for resource in self.resources if resource.role),
        }

    def completed(self) -> ClusterState:
        """With what the failures add to a pasted list of resources. Some are hidden in a clone or cut
        off, and old releases show a blocked one as failed and unmanaged."""
        stuck = {plain(failure.resource) for failure in self.failures if failure.task == "stop"}
        listed = [
            resource._replace(blocked=True)
            if resource.failed and not resource.managed and plain(resource.id) in stuck
            else resource
            for resource in self.resources
        ]
        failed = {plain(one.resource) for some in (self.failures, self.fail_counts) for one in some}
        unlisted = sorted(failed - {plain(one.id) for one in listed})
        return self._replace(resources=(*listed, *(ResourceState(one, "", "") for one in unlisted)))


def plain(name: str) -> str:
    """A resource's ID without the number of an instance."""
    head, colon, number = name.rpartition(":")
    return head if colon and number.isdecimal() else name


# What the exit code of an agent's action means.

MEANING = {
    1: "the service or its agent reported an error",
    2: "a parameter of the resource is wrong on {node}, or the agent has a shell error",
    3: "the agent does not support this action",
    4: "the agent lacks a permission, or a file has the wrong owner or mode",
    5: "a program or file that the agent needs is missing on {node}, or cannot be used",
    6: "a parameter of the resource is wrong, on every node",
    7: "the service had stopped unexpectedly",
    8: "it is promoted, but should not be",
    9: "it failed while it was promoted",
    124: "it did not finish in time",
    198: "it did not finish in time",
}
"""By OCF's exit codes (resource agent API 1.1; Pacemaker Explained, `OCF Return Codes`)."""


def said(failure: Failure) -> str:
    """`monitor on n1: not running (what the agent said)`."""
    result = failure.meaning.lower() or f"exit code {failure.code}"
    # Pacemaker 3 says "Done" for an action that ran to its end, and capitalises the result.
    if failure.status.lower() not in ("", "complete", "done"):
        result = failure.status.lower()
    reason = f" ({failure.reason})" if failure.reason else ""
    return f"{failure.task} on {failure.node}: {result}{reason}"


def combined(failures: Iterable[Failure]) -> list[Failure]:
    """For people: one for each result, whose `node` lists all that it happened on."""
    alike: dict[str, list[Failure]] = {}
    for failure in failures:
        alike.setdefault(said(failure._replace(node="")), []).append(failure)
    return [
        next((one for one in some if one.logged), some[0])._replace(
            node=listed(dict.fromkeys(one.node for one in some))
        )
        for some in alike.values()
    ]


def result(failure: Failure) -> int:
    """The exit code, also if Pacemaker itself could not run the action."""
    status = failure.status.lower()
    return 124 if "timed out" in status else 5 if "not installed" in status else failure.code


def lacks_agent(failure: Failure) -> bool:
    """Pacemaker found nothing to run. An agent that misses a program returns the same code."""
    return failure.status.lower() == "not installed"


def meaning(failure: Failure) -> str:
    """What that means; empty if the code does not tell."""
    if lacks_agent(failure):
        return f"its agent or unit is not installed on {failure.node}"
    if failure.task == "start" and result(failure) == 7:
        return "the service did not come up"
    return MEANING.get(result(failure), "").format(node=failure.node)


# All instances of each primitive, with their failures.

INFINITY = 1_000_000


class FailedOn(NamedTuple):
    """The data of a finding about a resource: where it has failed or hangs, whichever node reports it."""

    nodes: tuple[str, ...]


class Instances(NamedTuple):
    """The instances of one primitive."""

    id: str
    instances: tuple[ResourceState, ...]
    failures: tuple[Failure, ...]
    counts: tuple[FailCount, ...]

    @property
    def first(self) -> ResourceState:
        return self.instances[0]

    @property
    def is_fencing(self) -> bool:
        return self.first.agent.startswith("stonith:")

    @property
    def nodes(self) -> tuple[str, ...]:
        """The nodes on which it is active."""
        return tuple(dict.fromkeys(node for instance in self.instances for node in instance.nodes))

    @property
    def unpromoted(self) -> bool:
        """Returns whether it is promotable and runs, but only in the lower role."""
        roles = {instance.role for instance in self.instances if instance.active}
        return bool(roles) and roles <= {"Unpromoted", "Slave"}

    @property
    def banned(self) -> tuple[FailCount, ...]:
        """The nodes on which it may not run any more because it failed there too often."""
        return tuple(
            count
            for count in self.counts
            if count.failures >= INFINITY
            or (0 < count.threshold <= count.failures and count.threshold < INFINITY)
        )

    @property
    def stopped(self) -> bool:
        """Returns whether somebody has stopped it, or its group or clone."""
        return any(
            instance.target_role.lower() == "stopped" or instance.disabled
            for instance in self.instances
        )

    @property
    def wanted(self) -> bool:
        """Returns whether it should run, according to its own settings."""
        return not self.stopped and all(
            instance.managed and not instance.orphaned for instance in self.instances
        )


@lru_cache(maxsize=4)
def by_resource(cluster: ClusterState) -> tuple[Instances, ...]:
    """The primitives in crm_mon's order, without the numbers of instances: `ping:1` becomes `ping`."""
    instances: dict[str, list[ResourceState]] = {}
    for resource in cluster.resources:
        instances.setdefault(plain(resource.id), []).append(resource)
    failures: dict[str, list[Failure]] = {}
    for failure in cluster.failures:
        failures.setdefault(plain(failure.resource), []).append(failure)
    counts: dict[str, list[FailCount]] = {}
    for count in cluster.fail_counts:
        counts.setdefault(plain(count.resource), []).append(count)
    return tuple(
        Instances(name, tuple(found), tuple(failures.get(name, ())), tuple(counts.get(name, ())))
        for name, found in instances.items()
    )


Copies = Instances
"""The name that site rules may use."""


# The resources of a cluster that are down, and whether the cluster would act on them.


def free_to_start(cluster: ClusterState) -> bool:
    """Returns whether the cluster could start resources, and is not already doing so."""
    able = any(
        node.online and not (node.standby or node.maintenance or node.pending)
        for node in cluster.nodes
    )
    quorate = cluster.quorate or cluster.no_quorum_policy == "ignore"
    # While a node has to be fenced, the cluster is busy until that has worked.
    busy = cluster.at_work and not any(node.unclean for node in cluster.nodes)
    return able and quorate and not (cluster.maintenance or cluster.stopped or busy)


def down(cluster: ClusterState) -> dict[str, Instances]:
    """The primitives that run nowhere, without fence devices. A bundle without a container is listed
    instead of its parts."""
    return {one.id: one for one in _wholes(cluster) if not (one.nodes or one.is_fencing)}


def _wholes(cluster: ClusterState) -> Iterator[Instances]:
    bundles: dict[str, list[Instances]] = {}
    for one in by_resource(cluster):
        if one.first.around == "bundle" and one.first.parents:
            bundles.setdefault(one.first.parents[0], []).append(one)
        else:
            yield one
    for name, parts in bundles.items():
        yield Instances(
            name,
            tuple(instance._replace(parents=()) for part in parts for instance in part.instances),
            tuple(failure for part in parts for failure in part.failures),
            tuple(count for part in parts for count in part.counts),
        )


# Configurations that Pacemaker found unusable at its start, and set aside.

FOLDER = "/var/lib/pacemaker/cib"


class DiscardedCib(NamedTuple):
    path: str
    modified: float
    """When it was last written, in seconds since the epoch."""
    resources: int
    """The number of its primitives."""
    complete: bool = True
    """Whether the XML is complete: a full disk can truncate it."""


@varying
class DiscardedCibs(NamedTuple):
    """Newest first."""

    files: tuple[DiscardedCib, ...] = ()
