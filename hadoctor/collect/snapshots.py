"""Holds the nodes that a diagnosis starts from, and says how their facts were obtained."""

from __future__ import annotations

from collections.abc import Container, Iterator, Mapping, Sequence
from functools import partial
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.collect.inputs.snapshot import NodeSnapshot, mask_messages, node_subjects
from hadoctor.facts import Facts, Unknown
from hadoctor.facts.kinds import Unreachable
from hadoctor.facts.logs.events import LOOKBACK_SECONDS, Event
from hadoctor.facts.node.cluster import ClusterState, FailedOn
from hadoctor.facts.node.log import TROUBLE_KINDS, Log, RecentLog
from hadoctor.facts.node.replication import ReplicaReports
from hadoctor.facts.node.running import RunningMap
from hadoctor.facts.peers import BrokenPaths, group_peers
from hadoctor.facts.subject import Input, Subject
from hadoctor.finding import Reported
from hadoctor.source import Span
from hadoctor.target import Targets
from hadoctor.thing import ThingKind

if TYPE_CHECKING:
    from hadoctor.collect.probe.world import World
    from hadoctor.collect.remote.route import SshRoute
    from hadoctor.collect.remote.survey import NodeResult


class Member(NamedTuple):
    """A node whose facts are known."""

    name: str
    inputs: tuple[Subject | Input, ...]
    """The configurations of the node, followed by the node itself."""
    targets: Targets
    undecided_rules: Mapping[str, str] = {}
    """The codes and layers of rules that lack the facts to find anything here, each with the reason."""

    @property
    def subject(self) -> Subject:
        """Returns the subject for the node itself."""
        return [subject for subject in self.inputs if isinstance(subject, Subject)][-1]

    @property
    def facts(self) -> Facts:
        return self.subject.facts


def make_member(name: str, node: NodeSnapshot, targets: Targets) -> Member:
    """Returns a snapshot as a member. The names of all its sources begin with `name:`."""
    return Member(name, tuple(node_subjects(node, targets, name)), targets)


class BundleOrigin(NamedTuple):
    """The support bundle that the facts of a node come from."""

    path: str
    tool: str
    """The program that made the bundle."""
    node: str
    collected_at: float
    """When the node's data was collected, in seconds since the epoch."""
    zone: int
    """The node's time zone, in seconds east of UTC."""
    is_obfuscated: bool
    """Whether `sos clean` has replaced the names and addresses."""
    used: bool
    """Whether the diagnosis uses this data. The report lists the rest as not used."""


class RecognisedOutput(NamedTuple):
    """A kind of output that was recognised in pasted text."""

    what: str
    """The name of the kind of output."""
    node: str
    """The node that the output is about; empty if the text does not say."""


class WantedOutput(NamedTuple):
    """A command whose output would decide what the cause is."""

    command: str
    node: str
    """The node to run the command on; empty for any node."""


class Pasted(NamedTuple):
    """What a pasted text contains, and which further output would help."""

    recognised: tuple[RecognisedOutput, ...]
    wanted_outputs: tuple[WantedOutput, ...] = ()


class Snapshots(NamedTuple):
    """The nodes of one cluster, at least one, and how they were obtained."""

    members: tuple[Member, ...]
    unreachable: tuple[Unreachable, ...] = ()
    local_member_name: str = ""
    """The member from which the others were reached, if hadoctor ran on a member."""
    seconds: float = 0.0
    """How long live nodes took to answer."""
    ssh_results: Sequence[NodeResult] = ()
    """How each member was reached over ssh."""
    bundle_origins: tuple[BundleOrigin, ...] = ()
    """For support bundles: where the facts of each node come from."""
    absent: tuple[str, ...] = ()
    """The nodes of the cluster that are in no bundle."""
    unreadable: tuple[Input, ...] = ()
    """The inputs that could not be read."""
    pasted: Pasted | None = None
    cib_paths: tuple[str, ...] = ()
    """For pasted text: the files that contain a CIB."""

    @property
    def live(self) -> bool:
        """Returns whether the facts come from running nodes, and not from bundles or pasted text."""
        return not self.bundle_origins and not self.pasted

    @property
    def is_local_only(self) -> bool:
        """Returns whether a node was asked only about itself, as in `local_snapshots`. Its
        `Subject.saved_facts_path` is then empty."""
        return not self.members[0].subject.saved_facts_path

    @property
    def replica_reports(self) -> ReplicaReports:
        """Returns what all members together know about the replicas."""
        answers = (member.facts.get(ReplicaReports) for member in self.members)
        return ReplicaReports().combined(
            [answer for answer in answers if isinstance(answer, ReplicaReports)]
        )

    def route_to(self, name: str) -> SshRoute | None:
        """Returns the route on which to run a member's programs; None if those of this host will do."""
        routes = {result.name: result.route for result in self.ssh_results}
        return None if self.local_member_name else routes.get(name)


def local_snapshots(node: NodeSnapshot, targets: Targets, seconds: float = 0.0) -> Snapshots:
    """Returns the local node alone. The names of its sources have no prefix, and its findings name no
    node."""
    return Snapshots(
        (Member(node.name, tuple(node_subjects(node, targets)), targets),), seconds=seconds
    )


RECENT_LOG_TIMEOUT = 10.0
RECENT_SECONDS = 3600.0
"""An incident that is over is still explained for this many seconds. The logs are read starting this many
seconds before the last sign of the incident."""


def with_recent_log(world: World, node: NodeSnapshot) -> NodeSnapshot:
    """Returns the node with the events that explain its incidents, if a node is down or there has just been
    trouble."""
    from hadoctor.collect.probe.gather import Probe, gather
    from hadoctor.collect.probe.node import is_ring_troubled, shows_trouble

    log, cluster = node.facts.get(Log), node.facts.get(ClusterState)
    if not isinstance(log, Log):
        return node
    is_down = (
        is_ring_troubled(node.facts) or not all(member.is_steady_member for member in cluster.nodes)
        if isinstance(cluster, ClusterState)
        else shows_trouble(node.facts)
    )
    # If corosync is not running here, any event counts: the last one shows when the daemons stopped.
    signs = (
        event.time
        for event in log.events
        if event.kind in TROUBLE_KINDS
        or (is_down and (event.kind == "lost" or not log.corosync_running))
    )
    latest = min(log.now, max(filter(None, signs), default=log.now if is_down else 0.0))
    if not is_down and latest < log.now - RECENT_SECONDS:
        # Only the DC and the action's own node log a failure as such. The others log its fail count.
        if not (isinstance(cluster, ClusterState) and cluster.failures):
            return node
        latest = log.now
    # Later trouble must not hide why a node has been away for hours.
    departures = _departure_times(cluster, log) if isinstance(cluster, ClusterState) else ()
    since = min((latest, *departures)) - RECENT_SECONDS
    probe = Probe(RecentLog, "recent log", partial(_read_recent_log, since))
    found = gather(world, [probe], timeout=RECENT_LOG_TIMEOUT).facts
    return node._replace(facts={**node.facts, **mask_messages(node._replace(facts=found)).facts})


def _departure_times(cluster: ClusterState, log: Log) -> Iterator[float]:
    """Yields for each node without Pacemaker the earliest time at which it can have left. A node on which
    only Pacemaker was stopped is pending, and is not logged as lost."""
    for node in cluster.nodes:
        if node.type == "member" and not node.unclean and (node.pending or not node.online):
            times = (
                event.time
                for event in log.events
                if event.kind in ("joined", "lost") and event.values.get("peer") == node.name
            )
            unlogged = log.now - LOOKBACK_SECONDS if node.pending else log.now
            yield max(filter(None, times), default=unlogged)


def _read_recent_log(since: float, world: World) -> RecentLog | Unknown:
    """Returns the recent events. Facts are passed on to other people, so of the commands that were run with
    sudo, only the arguments of known programs are kept."""
    from hadoctor.collect.logs import read_recent_log
    from hadoctor.collect.probe.changes.logged import quotable_command

    def redacted(event: Event) -> Event:
        user, command = event.values["user"], event.values["command"]
        command = quotable_command(command) or command.partition(" ")[0]
        line = f"sudo: {user} : COMMAND={command}"
        return event._replace(line=line, values={"user": user, "command": command})

    log = read_recent_log(since, world)
    if isinstance(log, Unknown):
        return log
    events = (redacted(event) if event.kind == "sudo" else event for event in log.events)
    return log._replace(events=tuple(events))


class Roster:
    """Maps source locations, host names and names in the nodelist to the node names that the diagnosis
    uses."""

    def __init__(self, members: Sequence[Member], unreachable: Sequence[str] = ()) -> None:
        self.examined_names = tuple(member.name for member in members)
        """The names of the members. `names` also has those of the unreachable nodes."""
        self.names = (*self.examined_names, *unreachable)
        self._name_by_file = {
            member.subject.saved_facts_path: member.name
            for member in members
            if member.subject.saved_facts_path
        }
        """The name of each member, by the name of its saved facts, with which its sources begin."""
        self.aliases: dict[str, str] = {}
        """The member's name for each name under which a node is known."""
        if len(members) > 1:
            for cluster in group_peers(member.subject for member in members).clusters:
                for peer in (*cluster.members, *cluster.unconfigured):
                    self.aliases[peer.name] = self._name_by_file[peer.file]
        for member in members:
            running = member.facts.get(RunningMap)
            if isinstance(running, RunningMap) and running.local_node:
                self.aliases.setdefault(running.local_node.name, member.name)
        self.aliases.update({name: name for name in self.names})

    def node_of(self, at: Span) -> str:
        """Returns the node that a span is on."""
        return self._name_by_file.get(saved_file_of(at, self._name_by_file), self.examined_names[0])

    def failing_paths(self, reported: Reported) -> BrokenPaths | None:
        """Returns the failing network paths that a finding is about, with node names instead of files."""
        data = reported.finding.data
        if not isinstance(data, BrokenPaths):
            return None
        pairs, separated = (
            frozenset(
                frozenset(self._name_by_file.get(file, file) for file in pair)
                for pair in file_pairs
            )
            for file_pairs in (data.pairs, data.separated_pairs)
        )
        return BrokenPaths(pairs, data.is_observed, separated)

    def nodes_about(self, reported: Reported) -> frozenset[str]:
        """Returns the nodes that a finding is about. Unknown names stay as they are."""
        names = [thing.name for thing in reported.finding.about if thing.kind is ThingKind.NODE]
        if isinstance(reported.finding.data, FailedOn):
            names += reported.finding.data.nodes
        return frozenset(self.aliases.get(name, name) for name in names)

    def ordered(self, names: frozenset[str]) -> tuple[str, ...]:
        """Returns the names in the order of the roster, unknown ones last; empty if only the local node was
        asked."""
        if not self._name_by_file:
            return ()
        return (*(name for name in self.names if name in names), *sorted(names - set(self.names)))


def saved_file_of(at: Span, files: Container[str]) -> str:
    """Returns the file of saved facts, among `files`, that contains a span; empty if none does."""
    # A source in saved facts is named FILE:ORIGIN, and both parts may contain colons.
    name = at.source.name
    while (name := name.rpartition(":")[0]) and name not in files:
        pass
    return name
