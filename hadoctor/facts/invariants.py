"""Defines a healthy cluster by seven invariants. Each one holds, is broken, or could not be observed.

They are computed from the facts alone, so they also notice a fault that no rule knows. The rules RUN410 to
RUN417 report the broken ones, and the engine drops such a finding if another one says the same. RUN435
reports a refused request."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from enum import Enum, IntEnum
from itertools import pairwise
from typing import NamedTuple, TypeVar

from hadoctor.command import sh
from hadoctor.condition import Condition
from hadoctor.facts import Facts, Missing, Unknown
from hadoctor.facts.fence_verdicts import fence_verdicts
from hadoctor.facts.node import gaps
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.fencing import FENCE_TEST, FenceDevices, FenceHistory
from hadoctor.facts.node.gaps import ClusterPart, has_failed
from hadoctor.facts.node.instances import INFINITY, Instances, by_resource, stopped_resources
from hadoctor.facts.node.links import KnetLinks, LinkHealth, Ring
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.membership import Membership
from hadoctor.facts.node.processes import Stack
from hadoctor.facts.node.requests import Requests
from hadoctor.facts.node.running_corosync import RunningMap, parse_unsigned
from hadoctor.facts.node.running_services import RunningServices
from hadoctor.facts.node.sbd import SbdDisks
from hadoctor.facts.node.unexamined import transition_gap, unexamined_parts
from hadoctor.facts.node.unstable_links import flapping
from hadoctor.facts.node.votequorum import Quorate, QuorumState
from hadoctor.facts.node.wording import ago, evidence
from hadoctor.facts.reasons import Reasons, WhyDownQuestion
from hadoctor.facts.waits import WaitFinder
from hadoctor.facts.wanted_state import WantedState
from hadoctor.finding import Finding, Severity
from hadoctor.model.pacemaker.fencing_coverage import FencingPredictor
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.phrase import listed
from hadoctor.thing import Thing, ThingKind, links, node, resources

T = TypeVar("T")
CRM_MON, QUORUMTOOL = sh("crm_mon -1 -r"), sh("corosync-quorumtool -s")


class Invariant(Enum):
    MEMBERS = "all nodes are members"
    QUORUM = "exactly one partition is quorate, with the votes of the nodelist"
    LINKS = "every link is up"
    FENCING = "fencing can work for each node"
    RESOURCES = "every wanted resource runs in its role"
    STABILITY = "nothing fails again and again"
    REQUESTS = "no service refuses the request of a client"


class Status(IntEnum):
    """The state of an invariant. Of several observations, the one with the highest status counts."""

    OFF = 0
    """The cluster does not have this part, or somebody has switched it off."""
    HOLDS = 1
    NOT_SEEN = 2
    BROKEN = 3


class Breach(NamedTuple):
    """A fact that breaks an invariant. It is also the data of the finding that reports it."""

    text: str
    command: str
    """The command that shows it."""
    explained_by: Condition = Condition.NONE
    """A finding that shows or causes one of these conditions makes a separate finding unnecessary."""
    about: tuple[Thing, ...] = ()
    severity: Severity = Severity.ERROR
    age: float = 0.0
    """For a series of failures, the seconds since the last one."""


class Observation(NamedTuple):
    """What one node shows of an invariant."""

    invariant: Invariant
    status: Status
    text: str
    """What is broken, or why the invariant was not seen or is off; empty if it holds."""
    layer: str
    node: str = ""
    """The path of the input with the facts of the node."""
    breach: Breach | None = None
    gap: Unknown | None = None
    """The missing information, if the invariant was not seen."""


class Health(NamedTuple):
    """The observations of all examined nodes."""

    observations: tuple[Observation, ...]

    @staticmethod
    def derived(facts: Facts) -> Health:
        """Returns what a single node shows."""
        return Health(tuple(_observe(facts)))

    @property
    def holds(self) -> bool:
        """Returns whether every invariant that applies was seen to hold."""
        return bool(self.observations) and not self.problems

    @property
    def problems(self) -> tuple[Observation, ...]:
        """Returns the observations that prevent calling the cluster healthy, the broken ones first."""
        problems = (item for item in self.observations if item.status > Status.HOLDS)
        return tuple(sorted(problems, key=lambda item: -item.status))

    @property
    def broken(self) -> tuple[Observation, ...]:
        return tuple(item for item in self.observations if item.status is Status.BROKEN)

    @property
    def not_seen(self) -> tuple[Observation, ...]:
        return tuple(item for item in self.observations if item.status is Status.NOT_SEEN)

    @property
    def missing_nodes(self) -> frozenset[str]:
        """Returns the nodes that an examined node does not see as full members."""
        return frozenset(
            thing.name
            for item in self.observations
            if item.invariant is Invariant.MEMBERS and item.breach
            for thing in item.breach.about
            if thing.kind is ThingKind.NODE
        )

    def status(self, invariant: Invariant) -> Status:
        return max(
            (item.status for item in self.observations if item.invariant is invariant),
            default=Status.NOT_SEEN,
        )

    def of_node(self, prefix: str) -> Health:
        return Health(tuple(item for item in self.observations if item.node.startswith(prefix)))

    def with_stopped(self, names: Iterable[str]) -> Health:
        """Returns the observations with the links to these nodes switched off instead of broken."""
        stopped = {(node(name),) for name in names}
        return Health(
            tuple(
                item._replace(status=Status.OFF, breach=None)
                if item.invariant is Invariant.LINKS
                and item.breach
                and item.breach.about in stopped
                else item
                for item in self.observations
            )
        )

    def of_layer(self, layer: str) -> Observation | None:
        """Returns the worst observation for a layer, such as "quorum"; None if no invariant belongs to that
        layer."""
        # An intact STABILITY or REQUESTS is left out, as it would make a layer whose resources are switched
        # off look healthy.
        deciding = (
            item
            for item in self.observations
            if item.layer == layer
            and (item.invariant, item.status) != (Invariant.STABILITY, Status.HOLDS)
            and (item.invariant is not Invariant.REQUESTS or item.status > Status.HOLDS)
        )
        return max(deciding, key=lambda item: item.status, default=None)

    def findings(self, invariant: Invariant, why: str) -> Iterator[Finding]:
        """Yields a finding for each breach of an invariant."""
        for item in self.observations:
            if item.invariant is invariant and (breach := item.breach):
                yield Finding(
                    breach.text,
                    evidence(breach.command),
                    why=why,
                    severity=breach.severity,
                    about=breach.about,
                    layer=item.layer,
                    data=breach,
                )


def known_or_none(facts: Facts, kind: type[T]) -> T | None:
    """Returns a fact, or None if it is unknown."""
    fact = facts.get(kind)
    return None if isinstance(fact, Unknown) else fact


CheckResults = Iterator[Breach | Unknown | str]
"""What each check yields: the breaches that the known facts show; an `Unknown` if it cannot decide for a
reason other than a missing `ClusterPart` (`_observe` adds those); a text if the invariant does not apply."""


def _corosync_members(facts: Facts) -> CheckResults:
    stack, running, ring = (
        known_or_none(facts, Stack),
        known_or_none(facts, RunningMap),
        known_or_none(facts, Ring),
    )
    if stack and stack.has_corosync_conf and not stack.corosync:
        yield Breach("corosync is not running", sh("systemctl status corosync"), _STACK_DOWN)
    if ring and (ring.firewall_suspected or (running and ring.stuck(running))):
        yield Breach("corosync has no ring", sh("corosync-cmapctl -m stats"), Condition.NO_RING)
    if membership := known_or_none(facts, Membership):
        for peer in membership.absent:
            text = f"{peer.name} is not a member"
            yield Breach(text, membership.origin, _NODE_GONE, (node(peer.name),))
        if membership.unattributed_votes:
            yield Breach("a node is missing", membership.origin, _NODE_GONE)


_STACK_DOWN = Condition.COROSYNC_DOWN | Condition.PACEMAKER_DOWN
_NODE_GONE = Condition.NODE_ABSENT | Condition.NO_RING
_NOT_JOINED = _NODE_GONE | Condition.NOT_JOINED | Condition.NODE_UNCLEAN | Condition.NO_QUORUM


def _pacemaker_members(facts: Facts) -> CheckResults:
    stack, cluster = known_or_none(facts, Stack), known_or_none(facts, ClusterState)
    if cluster is None:
        expected = (
            stack and stack.has_corosync_conf and stack.corosync and stack.pacemaker_installed
        )
        if stack and expected and not stack.pacemaker:
            yield Breach("Pacemaker is not running", sh("systemctl status pacemaker"), _STACK_DOWN)
        return
    if cluster.starting:
        return
    if not cluster.dc and "dc" not in cluster.missing_parts:
        yield Breach("Pacemaker has no designated controller (DC)", CRM_MON, Condition.NO_DC)
        return
    running, connections = known_or_none(facts, RunningMap), _remote_connections(facts)
    ids = {str(entry.nodeid) for entry in running.nodes} if running else set()
    wanted = {resource.id for resource in by_resource(cluster) if resource.should_run}
    for state in cluster.nodes:
        about = (node(state.name),)
        # If the cluster changed while the probes ran, a node may just be joining or leaving.
        if state.is_steady_member or (cluster.changed_while_probing and state.online):
            continue
        if state.type == "member":
            # An offline entry that the nodelist does not have is a leftover, and not a node. That cannot be
            # told if the IDs of the nodelist are unknown (none, or 0).
            if state.online or state.unclean or not ids or "0" in ids or state.id in ids:
                words, severity = _describe_node(state.unclean, state.pending, state.online)
                yield Breach(f"{state.name} {words}", CRM_MON, _NOT_JOINED, about, severity)
        elif connections.get(state.name) in wanted and not _why_resources_off(cluster):
            connection = resources(connections[state.name])
            text = f"the remote node {state.name} is not connected"
            if cluster.in_transition and not state.unclean:
                yield transition_gap(cluster, facts)
            else:
                explained_by = Condition.RESOURCE_DOWN | _cluster_obstacles(cluster)
                yield Breach(text, CRM_MON, explained_by, (*about, *connection))


def _describe_node(unclean: bool, pending: bool, online: bool) -> tuple[str, Severity]:
    if unclean or not (online or pending):
        return "is unclean" if unclean else "is offline in Pacemaker", Severity.ERROR
    return "has not joined Pacemaker yet" if pending else "is stopping Pacemaker", Severity.WARNING


def _remote_connections(facts: Facts) -> dict[str, str]:
    """Returns the resource behind each remote node and guest node, by the name of the node."""
    pacemaker = known_or_none(facts, Pacemaker)
    if not pacemaker:
        return {}
    connections = {}
    for primitive in pacemaker.primitives:
        if primitive.agent and primitive.agent.name == "ocf:pacemaker:remote":
            connections[primitive.id] = primitive.id
        elif (guest := primitive.meta("remote-node")) and guest.value:
            connections[guest.value] = primitive.id
    return connections


def _quorum(facts: Facts) -> CheckResults:
    quorum, running = known_or_none(facts, QuorumState), known_or_none(facts, RunningMap)
    quorate, membership = known_or_none(facts, Quorate), known_or_none(facts, Membership)
    if quorate and not quorate.value:
        yield Breach("this node has no quorum", quorate.origin, Condition.NO_QUORUM)
    if quorum is None:
        return
    if not quorum.provider:
        yield "there is no quorum provider"
    elif running and quorum.expected:
        yield from _votes(quorum, running)
    if quorum.provider and quorum.quorate and membership and membership.absent:
        yield OTHER_PARTITION


OTHER_PARTITION = Unknown("this partition is quorate, but the missing nodes were not examined")
FLEXIBLE_VOTES = frozenset(("LastManStanding", "AllowDownscale"))
"""The flags with which votequorum lowers the expected votes itself."""


def _votes(quorum: QuorumState, running: RunningMap) -> Iterator[Breach]:
    nodelist = sum(entry.votes for entry in running.nodes)
    configured = parse_unsigned(running.keys.get("quorum.expected_votes"))
    # QUO008 judges an expected_votes that contradicts the nodelist.
    least = min(configured or nodelist, nodelist or configured)
    if quorum.expected < least and FLEXIBLE_VOTES.isdisjoint(quorum.flags):
        is_minority = quorum.quorate and 2 * quorum.total <= least
        yield Breach(
            f"the expected votes were lowered from {least} to {quorum.expected}"
            + (f", so this node is quorate with only {quorum.total}" if is_minority else ""),
            QUORUMTOOL,
            severity=Severity.ERROR if is_minority else Severity.WARNING,
        )
    complete = running.nodes and all(entry.nodeid in running.member_ids for entry in running.nodes)
    if complete and 0 < quorum.total < quorum.expected and quorum.expected != configured:
        text = f"all nodes are members, but they have {quorum.total} of {quorum.expected} votes"
        explained_by = Condition.QDEVICE_LOST | Condition.NO_QUORUM
        yield Breach(text, QUORUMTOOL, explained_by, severity=Severity.WARNING)


NO_LINKS = Unknown("corosync lists no links")


def _links(facts: Facts) -> CheckResults:
    health, membership = known_or_none(facts, LinkHealth), known_or_none(facts, Membership)
    command = sh("corosync-cfgtool -s")
    if membership:
        for peer in membership.absent:
            if not peer.connected:
                text = f"no link to {peer.name} is up"
                yield Breach(text, command, _NODE_GONE, (node(peer.name),))
    if health is None:
        return
    running, knet, rings = health
    # A single link is up if the nodes are members. With several, only corosync's statistics tell.
    if running.links[1:] and running.nodes[1:] and not (knet.links or rings.links):
        yield next(fact for fact in (facts.get(KnetLinks), NO_LINKS) if isinstance(fact, Unknown))
    explained_by = Condition.LINK_DOWN | Condition.CUT_OFF
    up = {(link.nodeid, link.link) for link in knet.links if link.connected and link.enabled}
    expected = {(link.nodeid, link.link) for link in knet.links}
    # knet lists only the links that it could set up, so the nodelist is needed too.
    if knet.links and running.local_node:
        own = running.addresses(running.local_node).keys()
        others = (entry for entry in running.nodes if entry != running.local_node)
        expected |= {(entry.nodeid, n) for entry in others for n in own & running.addresses(entry)}
    for nodeid, number in sorted(expected - up):
        if nodeid in (running.member_ids or knet.connected_nodeids):
            text = f"link {number} to {running.name(nodeid)} is down"
            yield Breach(text, command, explained_by, links(number), Severity.WARNING)
    for ring in rings.links:
        if ring.faulty:
            text = f"ring {ring.link} is faulty"
            yield Breach(text, command, explained_by, links(ring.link), Severity.WARNING)


def _fencing(facts: Facts) -> CheckResults:
    cluster, pacemaker = known_or_none(facts, ClusterState), known_or_none(facts, Pacemaker)
    if cluster and not cluster.fencing_enabled:
        yield "fencing is off"
        return
    if cluster is None or pacemaker is None or not pacemaker.is_complete or cluster.is_pasted:
        return
    running = known_or_none(facts, RunningMap)
    ids = {str(entry.nodeid) for entry in running.nodes} if running else set()
    members = [
        state.name
        for state in cluster.nodes
        if state.type == "member" and (state.online or not ids or state.id in ids)
    ]
    # A guest node is fenced by stopping its virtual machine.
    remotes = [name for name, resource in _remote_connections(facts).items() if name == resource]
    # A single member has no peer that could fence it, and is left out.
    targets = members + remotes if len(members) > 1 else remotes
    predictor = FencingPredictor(pacemaker, members)
    if not targets:
        yield "a single node needs no fencing"
    elif not (predictor.has_fencing_method or pacemaker.services):
        yield "there are no resources and no fence devices yet"
    elif not predictor.has_fencing_method:
        yield Breach("there is no fence device", CRM_MON, _CANNOT_FENCE)
    else:
        by_reason: dict[tuple[str, Severity], list[str]] = {}
        tested = {verdict.node: verdict for verdict in fence_verdicts(facts)}
        for name in targets:
            if why := predictor.why_not_fenceable(name):
                by_reason.setdefault((why, Severity.ERROR), []).append(name)
            elif name in tested and tested[name].is_broken:
                # No other finding replaces this one, as it may be a mere warning.
                yield Breach(tested[name].sentence, FENCE_TEST, about=(node(name),))
            elif why := _why_fencing_fails(name, predictor, cluster, facts):
                lost = any(state.name == name and state.unclean for state in cluster.nodes)
                severity = Severity.ERROR if lost and cluster.quorate else Severity.WARNING
                by_reason.setdefault((why, severity), []).append(name)
        for (why, severity), names in by_reason.items():
            yield Breach(
                f"{listed(names)} cannot be fenced: {why}",
                sh("stonith_admin --list={}", names[0]),
                # A failed device does not say which node is affected, which matters once it is lost.
                _CANNOT_FENCE
                if severity is Severity.ERROR
                else _CANNOT_FENCE | Condition.FENCE_DEVICE_FAILED,
                tuple(map(node, names)),
                severity,
            )


_CANNOT_FENCE = Condition.NO_FENCE_DEVICE | Condition.FENCING_FAILED | Condition.SBD_DOWN


def _why_fencing_fails(
    name: str, predictor: FencingPredictor, cluster: ClusterState, facts: Facts
) -> str:
    """Returns what the running cluster shows against fencing a node that its configuration covers."""
    stack, disks = known_or_none(facts, Stack), known_or_none(facts, SbdDisks)
    history, fencer = known_or_none(facts, FenceHistory), known_or_none(facts, FenceDevices)
    running = known_or_none(facts, RunningMap)
    is_local = running is not None and cluster.name_of(running.local_nodeid) == name
    events = [event for event in history.events if event.target == name] if history else []
    if next((event.status for event in events if event.status != "pending"), "") == "failed":
        return "the last attempt failed"
    devices = [
        device
        for device in predictor.devices
        if not device.disabled and (device.targets is None or name.lower() in device.targets)
    ]
    only_sbd = all(device.is_sbd for device in devices)
    if only_sbd and is_local and stack and stack.corosync and not stack.sbd:
        return "sbd is not running there"
    if predictor.uses_watchdog:
        return ""
    if only_sbd and disks and disks.disks and not disks.has_usable_majority:
        return "too few SBD disks are usable"
    failed = failed_resources(cluster)
    if devices and all(device.id in failed for device in devices):
        return f"'{devices[0].id}' has failed"
    # A fencer can only answer for other nodes, and only if it knows every device that could fence them.
    if not fencer or is_local or not {device.id for device in devices} <= {*fencer.registered}:
        return ""
    unlisted = any(entry.node == name and not entry.devices for entry in fencer.coverage)
    return "no fence device lists it" if unlisted else ""


def failed_resources(cluster: ClusterState) -> set[str]:
    """Returns the resources that have failed, and now work nowhere."""
    return {
        item.id
        for item in by_resource(cluster)
        if item.failures and not _has_working_instance(item)
    }


def _has_working_instance(resource: Instances) -> bool:
    return any(instance.active and not instance.failed for instance in resource.instances)


def _why_resources_off(cluster: ClusterState) -> str:
    if cluster.maintenance:
        return "the cluster is in maintenance mode"
    return "stop-all-resources is set" if cluster.stop_all_resources else ""


def _cluster_obstacles(cluster: ClusterState) -> Condition:
    """Returns the conditions of the whole cluster that keep resources from running."""
    members = [state for state in cluster.nodes if state.online]
    conditions = Condition.NONE
    if not (cluster.quorate and cluster.dc):
        conditions |= Condition.NO_QUORUM | Condition.NO_DC
    if any(state.unclean for state in cluster.nodes):
        conditions |= Condition.NODE_UNCLEAN
    if all(state.standby or state.maintenance or state.pending for state in members):
        conditions |= Condition.STANDBY | Condition.MAINTENANCE | Condition.NOT_JOINED
    return conditions


def check_resources(facts: Facts) -> CheckResults:
    cluster, pacemaker = known_or_none(facts, ClusterState), known_or_none(facts, Pacemaker)
    if cluster is None or cluster.starting:
        return
    if why := _why_resources_off(cluster):
        yield why
        return
    # An excerpt does not show which resources are wanted where.
    if pacemaker is None or not pacemaker.is_complete or cluster.is_pasted:
        return
    obstacles = _cluster_obstacles(cluster)
    if cluster.in_transition and not obstacles:
        return
    reasons = known_or_none(facts, Reasons) or Reasons()
    wanted, stopped = WantedState(pacemaker, cluster, reasons), stopped_resources(cluster)
    roots = WaitFinder(pacemaker, cluster).root_blockers(stopped) if stopped else {}
    active = (item for item in by_resource(cluster) if item.nodes and not item.is_fencing)
    online = cluster.online_names
    for item in (*stopped.values(), *active):
        root = stopped.get(roots.get(item.id, ""), item)
        # The first resource of a chain stands for those that wait for it.
        if root is not item and root.should_run:
            continue
        if fault := _resource_fault(item, online, wanted):
            words, severity = fault
            if (
                obstacles & Condition.STANDBY
                or root is not item
                # The scheduler says that nothing prevents the start.
                or reasons.of(WhyDownQuestion(item.id)).can_start
            ):
                severity = min(severity, Severity.WARNING)
            yield Breach(
                f"resource '{item.id}' {words}",
                CRM_MON,
                Condition.RESOURCE_DOWN | obstacles,
                resources(*dict.fromkeys((item.id, *item.first.parents, root.id))),
                severity,
            )


def _resource_fault(
    item: Instances, online: frozenset[str], wanted: WantedState
) -> tuple[str, Severity] | None:
    """Returns how a resource differs from its wanted state, and how severe that is."""
    nodes = [name for name in item.nodes if name in online]
    if any(instance.blocked for instance in item.instances):
        return "is blocked", Severity.ERROR
    if any(instance.failed and not instance.ignored for instance in item.instances):
        return "has failed", Severity.ERROR
    if item.stopped or item.first.orphaned:
        return None
    if not nodes and not wanted.may_be_down(WhyDownQuestion(item.id)):
        return ("is not running", Severity.ERROR) if item.should_run else _UNMANAGED
    if len(nodes) > 1 and not (item.first.is_clone_instance or item.first.is_in_transition):
        return f"is active on {listed(nodes)}", Severity.ERROR
    if not (nodes and item.first.is_clone_instance and item.should_run):
        return None
    primaries = [
        name
        for instance in item.instances
        if instance.role in ("Promoted", "Master")
        for name in instance.nodes
        if name in nodes
    ]
    least, most = wanted.promoted_range(item.id)
    if most is not None and len(primaries) > most:
        return f"is promoted on {listed(primaries)}, but promoted-max is {most}", Severity.ERROR
    if least and not primaries:
        return "is not promoted on any node", Severity.ERROR
    if len(primaries) < min(least, len(nodes)):
        return (
            f"is promoted only on {listed(primaries)}, but promoted-max is {most}",
            Severity.WARNING,
        )
    if idle := wanted.nodes_without_instance(item):
        return f"is not running on {listed(idle)}", Severity.WARNING
    return None


_UNMANAGED = "is unmanaged and not running", Severity.INFO
MIN_FAILURES = 3
"""From this many failures on, something fails again and again."""
RECENT_SECONDS = 300
"""A series of failures counts as over if the last one is older than this, and older than twice the longest
time between the last ones."""


def _failing_resources(facts: Facts) -> CheckResults:
    cluster, pacemaker = known_or_none(facts, ClusterState), known_or_none(facts, Pacemaker)
    if cluster is None:
        return
    log = facts.get(Log)
    for item in by_resource(cluster):
        recent = [
            count
            for count in item.fail_counts
            if count.failures < INFINITY
            and count.age is not None
            and 0 <= count.age <= RECENT_SECONDS
        ]
        numbers = [count.failures for count in recent]
        # The instances of a clone fail independently, so the highest count is used. Any other resource takes
        # its fault from node to node, so its counts are added up.
        times = max(numbers, default=0) if item.first.is_clone_instance else sum(numbers)
        age = float(min((count.age or 0 for count in recent), default=0))
        resource = pacemaker.resources.get(item.id) if pacemaker else None
        # With a failure-timeout the cluster forgets failures, and only the log has them.
        if times < MIN_FAILURES and resource and resource.meta("failure-timeout"):
            if isinstance(log, Unknown):
                yield log
                continue
            times, age = _recent_series(_logged_failures(log, item.id), log)
        if times >= MIN_FAILURES and not item.stopped:
            yield Breach(
                f"resource '{item.id}' has failed {times} times, the last time {ago(age)}",
                sh("journalctl -u pacemaker | grep fail-count"),
                Condition.RESOURCE_FAULTY,
                resources(item.id),
                Severity.WARNING,
                age,
            )


def _logged_failures(log: Log, name: str) -> list[float]:
    return [
        event.time
        for event in log.events_between(log.since)
        if event.kind == "fail-count" and event.values.get("resource") == name
        if event.values.get("value")
    ]


def _recent_series(times: list[float], log: Log) -> tuple[int, float]:
    """Returns the number of failures and the seconds since the last one; no failures if the series is over.

    Times that are less than two seconds apart are one failure, as several logs may have it."""
    ordered = sorted(filter(None, times))
    distinct = [later for earlier, later in pairwise((0.0, *ordered)) if later - earlier >= 2]
    pauses = [later - earlier for earlier, later in pairwise(distinct[-MIN_FAILURES:])]
    if not pauses or log.now - distinct[-1] > max(RECENT_SECONDS, 2 * max(pauses)):
        return 0, 0.0
    return len(distinct), log.now - distinct[-1]


def _failing_nodes(facts: Facts) -> CheckResults:
    log, health = known_or_none(facts, Log), known_or_none(facts, LinkHealth)
    if log is None or log.pasted or health is None:
        return
    explained_by = Condition.LINK_DOWN | Condition.RING_UNSTABLE | Condition.PACKETS_LOST
    command = sh("journalctl -u corosync")
    for link in flapping(health.running, health.knet, log):
        text = f"link {link.state.link} to {link.name} went down {link.times} times"
        yield Breach(text, command, explained_by, links(link.state.link), Severity.WARNING)
    losses = [event for event in log.events_between(log.since) if event.kind == "left"]
    for entry in health.running.nodes:
        own = [item for item in losses if str(entry.nodeid) in item.values.get("id", "").split()]
        times, age = _recent_series([event.time for event in own], log)
        if times >= MIN_FAILURES and not (health.is_intact and log.has_ended(own)):
            yield Breach(
                f"{entry.name} has dropped out {times} times, the last time {ago(age)}",
                command,
                explained_by | _NODE_GONE | Condition.FENCED,
                (node(entry.name),),
                Severity.WARNING,
                age,
            )
    # The current period of the log begins with corosync's last start, so it would hide earlier crashes.
    kills = [event for event in log.events_between(log.now - 3600) if event.kind == "killed"]
    for name in ("corosync", "pacemaker", "sbd"):
        times, age = _recent_series(
            [item.time for item in kills if item.values.get("daemon") == name], log
        )
        if times >= MIN_FAILURES:
            text = f"{name} has crashed or was killed {times} times, the last time {ago(age)}"
            command = sh("journalctl -u {}", name)
            explained_by = _STACK_DOWN | Condition.DAEMON_KILLED
            yield Breach(text, command, explained_by, (), Severity.WARNING, age)


def _requests(facts: Facts) -> CheckResults:
    requests, cluster = facts.get(Requests), known_or_none(facts, ClusterState)
    # Without the cluster's state these probes cannot run, and that gap is reported already.
    if cluster and known_or_none(facts, Pacemaker) and known_or_none(facts, RunningMap):
        for fact in (requests, facts.get(RunningServices)):
            if isinstance(fact, Unknown) and has_failed(fact):
                yield fact
    if isinstance(requests, Unknown):
        yield requests if requests.kind is Missing.NO_ANSWER else "no request was sent"
    elif cluster and cluster.in_transition and (requests.refused or requests.untried_site_requests):
        yield transition_gap(cluster, facts)
    else:
        for result in requests.refused:
            yield Breach(result.description, sh("hadoctor diagnose --probe"))
        for result in requests.untried_site_requests:
            yield Unknown(result.description, Missing.NOT_EXECUTABLE)
        if not requests.answering:
            yield "no request was answered here"


class _Check(NamedTuple):
    """A test of one invariant in one layer, the part of the stack (such as "quorum") that it is reported
    under."""

    invariant: Invariant
    layer: str
    results: Callable[[Facts], CheckResults]
    parts: tuple[ClusterPart, ...]
    """What must be known to see that the invariant holds."""


_RING_PARTS = ClusterPart.CONFIGURATION, ClusterPart.MEMBERSHIP
_STATUS_PARTS = ClusterPart.RESOURCES, ClusterPart.CIB
COROSYNC_CHECKS = (
    _Check(Invariant.MEMBERS, "corosync", _corosync_members, _RING_PARTS),
    _Check(Invariant.QUORUM, "quorum", _quorum, (ClusterPart.QUORUM,)),
    _Check(Invariant.LINKS, "corosync", _links, (ClusterPart.MEMBERSHIP,)),
    _Check(Invariant.STABILITY, "corosync", _failing_nodes, (ClusterPart.MEMBERSHIP,)),
)
PACEMAKER_CHECKS = (
    _Check(Invariant.MEMBERS, "pacemaker", _pacemaker_members, _STATUS_PARTS),
    _Check(Invariant.FENCING, "fencing", _fencing, (ClusterPart.FENCING, *_STATUS_PARTS)),
    _Check(Invariant.RESOURCES, "resources", check_resources, _STATUS_PARTS),
    _Check(Invariant.STABILITY, "resources", _failing_resources, _STATUS_PARTS),
    _Check(Invariant.REQUESTS, "resources", _requests, ()),
)


def _observe(facts: Facts) -> Iterator[Observation]:
    unseen = list(unexamined_parts("", facts))
    for check in (*COROSYNC_CHECKS, *PACEMAKER_CHECKS):
        results: list[Breach | Unknown | str]
        if not gaps.is_clustered(facts):
            results = [Unknown("not a cluster node")]
        elif check in COROSYNC_CHECKS and gaps.is_remote_node(facts):
            results = ["a remote node runs no corosync"]
        elif check in PACEMAKER_CHECKS and not gaps.uses_pacemaker(facts):
            results = ["not used on this node"]
        else:
            # A running transition hides only the state of the resources.
            reasons = (entry.why for part in check.parts for entry in unseen if entry.part is part)
            missing = (
                gap
                for gap in reasons
                if gap not in gaps.TRANSITION_GAPS or check.invariant is Invariant.RESOURCES
            )
            results = [*check.results(facts), *missing]
        yield from _observations(check, results)


def _observations(check: _Check, results: list[Breach | Unknown | str]) -> Iterator[Observation]:
    start = Observation(check.invariant, Status.HOLDS, "", check.layer)
    if breaches := [result for result in results if isinstance(result, Breach)]:
        for breach in breaches:
            yield start._replace(status=Status.BROKEN, text=breach.text, breach=breach)
    elif not results:
        yield start
    elif isinstance(gap := results[0], str):
        yield start._replace(status=Status.OFF, text=gap)
    elif isinstance(gap, Unknown):
        yield start._replace(status=Status.NOT_SEEN, text=gaps.describe_reason(gap), gap=gap)
