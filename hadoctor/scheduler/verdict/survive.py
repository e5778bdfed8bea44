"""Simulates the loss of each node, to find out whether a cluster would survive it.

First the scheduler decides where everything runs with all nodes online. Starting there, each node is lost
in turn, as in a power failure: if fencing is on, it is fenced first. If the other nodes have quorum, they
then start its resources. A simulation covers one transition; it is repeated until the cluster has
settled."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from graphlib import CycleError, TopologicalSorter
from itertools import combinations, islice
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.collect.inputs.language import NOTATIONS
from hadoctor.facts import Facts, Missing, Unknown
from hadoctor.facts.groups import pair_configurations
from hadoctor.facts.kinds import PacemakerFile
from hadoctor.facts.node.applications import (
    Failover,
    LostResource,
    Need,
    NeedKind,
    OutageCause,
    Readiness,
    StartObstacle,
    Takeovers,
    TakeoverTarget,
    start_obstacles,
)
from hadoctor.facts.node.cluster import ClusterState, by_resource, without_instance_number
from hadoctor.facts.node.replication import DataCopy, Replications
from hadoctor.facts.reasons import Reasons, WhyDownQuestion
from hadoctor.facts.subject import PACEMAKER, Subject
from hadoctor.model.cib.load import (
    SCHEMA_NAMES,
    SHIPPED_SCHEMAS,
    first_release_with_schema,
    newest_schema,
)
from hadoctor.model.corosync import UNKNOWN_NODE_ID, Corosync, count_votes, qnetd_node
from hadoctor.model.pacemaker import fencing, values
from hadoctor.model.pacemaker.constraints import Colocation
from hadoctor.model.pacemaker.fencing import FencingPredictor
from hadoctor.model.pacemaker.node_names import corosync_names
from hadoctor.model.pacemaker.pacemaker import HiddenParts, Pacemaker
from hadoctor.model.pacemaker.placement import (
    attribute_readers,
    make_exclusion_test,
    marker_attributes,
    ping_resources,
)
from hadoctor.model.pacemaker.relations import prerequisites
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.scheduler.moves import (
    DownResource,
    StoppedResources,
    active_nodes,
    explain_stopped,
    find_moves,
    find_stopped,
    guest_node_name,
    state_after_loss,
)
from hadoctor.scheduler.preview import Situation, has_status, settle, with_markers
from hadoctor.scheduler.simulate import CRM_SIMULATE, Scheduler, SchedulerError, TooSlowError
from hadoctor.scheduler.start import InitialCib, build_initial_cib, without_monitors
from hadoctor.scheduler.transition import ClusterAction, Transition
from hadoctor.scheduler.verdict import Loss, Placement, Verdict
from hadoctor.syntax.element import Element
from hadoctor.syntax.xml import render
from hadoctor.target import leading_release

if TYPE_CHECKING:
    from hadoctor.collect.remote.route import SshRoute

TIMEOUT = 60.0
"""The timeout in seconds for one configuration."""
SHORT_TIMEOUT = 3.0
"""The timeout in seconds if `find_slow_colocation` expects that the scheduler will not finish in time
anyway."""
ANTI_COLOCATION_MESSAGE = (
    "colocations such as '{}' keep many resources apart, and each of them doubles the scheduler's time,"
    " also in the real cluster; utilization can keep them apart instead"
)
LARGE_CLUSTER_PRIMITIVES = 20
"""From this many primitives on, the losses are simulated in parallel, and the first transition is recorded
from its graph. Both save time only in a large cluster."""


class Configuration(NamedTuple):
    """The configuration to simulate."""

    path: str
    pacemaker: Pacemaker
    corosync: Corosync | None
    """The corosync.conf of the same cluster."""
    cib: Element | None
    """The `<cib>` element, if the XML has one."""
    schemas: tuple[str, ...]
    """The names of the schemas to try, the right one first."""
    running: tuple[tuple[str, str], ...] = ()
    """Resources and the nodes where they run now, if the configuration comes from a node."""


def simulate_losses(
    configuration: Configuration, timeout: float = TIMEOUT, route: SshRoute | None = None
) -> Verdict:
    """Returns the verdict on a configuration.

    `timeout` is in seconds. With a `route`, the scheduler of that node is asked."""
    path = configuration.path
    pacemaker = configuration.pacemaker
    simplified = without_monitors(pacemaker.configuration, pacemaker.target)
    initial = build_initial_cib(pacemaker, configuration.corosync, configuration.cib, simplified)
    if not initial.nodes:
        return Verdict(path, unchecked="it has no nodes")
    slow_colocation = find_slow_colocation(pacemaker)
    try:
        with Scheduler(
            min(timeout, SHORT_TIMEOUT) if slow_colocation else timeout, route
        ) as scheduler:
            return LossSimulator(configuration, scheduler, initial.nodes).verdict(initial)
    except SchedulerError as error:
        if slow_colocation and isinstance(error, TooSlowError):
            return Verdict(
                path, unchecked=f"{error}: {ANTI_COLOCATION_MESSAGE.format(slow_colocation)}"
            )
        return Verdict(path, unchecked=str(error))


class LossSimulator:
    """Runs the simulations for one configuration."""

    def __init__(
        self, configuration: Configuration, scheduler: Scheduler, nodes: tuple[str, ...]
    ) -> None:
        self.configuration = configuration
        self.pacemaker = configuration.pacemaker
        self.corosync = configuration.corosync
        self.scheduler = scheduler
        self.nodes = nodes
        self.absent: Sequence[str] = ()
        """The nodes that are offline from the start."""
        self.is_explained: Callable[[str, str], bool] = lambda resource, lost: False
        """Tells whether the reason why a resource is down after the loss of a node needs no search."""
        self.is_large = len(self.pacemaker.primitives) >= LARGE_CLUSTER_PRIMITIVES
        self.running = [(id_, node) for id_, node in configuration.running if node in nodes]
        self.fencing = FencingPredictor(self.pacemaker, nodes)
        self.options = ("--watchdog=true",) if self.fencing.uses_watchdog else ()

    def verdict(self, initial: InitialCib) -> Verdict:
        version = self.scheduler.version()
        before = self._start_cluster(initial, version)
        never_running = self._never_running(before)
        # If nothing runs, nothing can be lost.
        nodes = self.nodes if self._count_running(before.state) else ()
        if self.is_large:
            losses = self.scheduler.in_parallel(
                lambda node: self.simulate_loss(node, before), nodes
            )
        else:
            losses = [self.simulate_loss(node, before) for node in nodes]
        return Verdict(
            self.configuration.path,
            f"{CRM_SIMULATE} {version}".strip(),
            nodes=self.nodes,
            always_down=never_running,
            losses=tuple(losses),
            assumed=tuple(self._assumptions(initial, before)),
            placement=self._placement(before.state),
        )

    def _start_cluster(self, initial: InitialCib, version: str) -> Transition:
        """Returns the settled cluster with all nodes online.

        It tries each schema in turn: if the text names none, the newest one may be too new for the
        scheduler."""
        first_error: SchedulerError | None = None
        series = leading_release(version)[:2]
        # Record a successful start of each resource on the node where it runs now.
        started = [f"--op-inject={id_}_start_0@{node}=0" for id_, node in self.running]
        starts = [ClusterAction("start", id_, node) for id_, node in self.running]
        markers = marker_attributes(self.pacemaker)
        for schema in self.configuration.schemas:
            if series and schema in SCHEMA_NAMES and first_release_with_schema(schema)[:2] > series:
                continue
            try:
                return self._settle(with_markers(initial.cib(schema), markers, starts), *started)
            except TooSlowError:
                raise
            except SchedulerError as error:
                first_error = first_error or error
        raise first_error or SchedulerError(
            f"{CRM_SIMULATE} {version} is too old for schema '{self.configuration.schemas[0]}'"
        )

    def _settle(self, cib: bytes, *event: str, options: tuple[str, ...] = ()) -> Transition:
        """Returns the settled cluster after an event."""
        return settle(
            self.scheduler,
            cib,
            *event,
            options=(*self.options, *options),
            record_from_graph=self.is_large,
        )

    def _never_running(self, start: Transition) -> tuple[DownResource, ...]:
        """Returns the resources that do not run, or are not promoted, even with all nodes online."""
        placement, resources = active_nodes(start.state, self.pacemaker), self.pacemaker.resources
        down_resources = {id_: False for id_, where in placement.items() if not where.nodes}
        for id_, where in placement.items():
            promotable = resources[id_].kind == "primitive" and resources[id_].promotable is True
            if promotable and where.nodes and not where.promoted:
                down_resources[id_] = True
        return self._explain_down(down_resources, start)

    def _explain_down(
        self, down_resources: StoppedResources, after: Transition, lost: str = "", cause: str = ""
    ) -> tuple[DownResource, ...]:
        def search(questions: Sequence[WhyDownQuestion]) -> Reasons:
            from hadoctor.scheduler.why.search import find_reasons

            # The search for reasons gets only a quarter of the remaining time, as simulating the other
            # losses matters more.
            scheduler = self.scheduler.within(self.scheduler.seconds_left / 4)
            open_questions = [
                question for question in questions if not self.is_explained(question.resource, lost)
            ]
            situation = Situation(self.pacemaker, after.cib)
            return (
                find_reasons(scheduler, situation, open_questions, lost)
                if open_questions
                else Reasons()
            )

        return explain_stopped(down_resources, after.state, self.pacemaker, search, cause)

    def _placement(self, state: ClusterState) -> tuple[Placement, ...]:
        hosts = {
            guest_node_name(resource): host
            for resource in state.resources
            for host in resource.nodes
        }

        def host_names(nodes: Iterable[str]) -> tuple[str, ...]:
            return tuple(sorted({hosts.get(node, node) for node in nodes}))

        placement = active_nodes(state, self.pacemaker)
        return tuple(
            Placement(id_, host_names(active.nodes), host_names(active.promoted))
            for id_, active in placement.items()
        )

    def simulate_loss(self, node: str, before: Transition) -> Loss:
        quorum = quorum_after_loss(node, len(self.nodes), self.corosync, self.absent)
        notes: list[str] = []
        why_unfenced = (
            self.fencing.why_not_fenceable(node)
            if self.fencing.is_enabled and self.fencing.has_fencing_method
            else ""
        )
        try:
            if why_unfenced or len(self.nodes) == 1:
                # No node is left, or the others wait for the fencing forever. Nothing is recovered, so the
                # scheduler is not asked.
                state = state_after_loss(before.state, node, self.pacemaker)
                after = Transition(state, before.cib, (), frozenset(), finished=True)
            else:
                options = () if quorum.quorate else ("--quorum=false",)
                after = self._settle(before.cib, f"--node-fail={node}", options=options)
        except SchedulerError as error:
            return Loss(node, unchecked=str(error))
        cause = "no node is left" if len(self.nodes) == 1 else ""
        if why_unfenced:
            cause = f"{node} cannot be fenced ({why_unfenced}), so it may still be running"
            notes.append(cause)
        elif not quorum.quorate and len(self.nodes) > 1:
            policy = self._no_quorum_policy()
            no_quorum = (
                f"the remaining nodes have no quorum ({quorum.votes}; no-quorum-policy={policy})"
            )
            notes.append(no_quorum)
            cause = "" if policy == "ignore" else no_quorum
        if not after.finished:
            notes.append("the cluster never settles: there are always new actions")
        down_resources = find_stopped(before.state, after.state, self.pacemaker)
        return Loss(
            node,
            find_moves(before.state, after.state, self.pacemaker),
            self._explain_down(down_resources, after, node, cause),
            running=self._count_running(after.state),
            fenced=node in after.fenced,
            quorum=quorum.quorate,
            notes=tuple(notes),
            placement=self._placement(after.state),
        )

    def _count_running(self, state: ClusterState) -> int:
        """Returns the number of running resources, without fence devices."""
        return sum(
            bool(where.nodes) and not self.pacemaker.resources[id_].is_fencing
            for id_, where in active_nodes(state, self.pacemaker).items()
        )

    def _no_quorum_policy(self) -> str:
        setting = self.pacemaker.property("no-quorum-policy")
        return (setting.value or "stop") if setting is not None else "stop"

    def _assumptions(self, initial: InitialCib, before: Transition) -> Iterator[str]:
        assumption = quorum_assumption(len(self.nodes), self.corosync)
        if assumption:
            yield assumption
        if not self.fencing.is_enabled and len(self.nodes) > 1:
            yield (
                "a lost node is really down: without fencing that is uncertain,"
                " and its resources may run twice"
            )
        if self.fencing.uses_watchdog and fencing.is_sbd_running(self.pacemaker) is None:
            yield "SBD runs on every node"
        if self.running:
            yield "resources other than clones begin where they run now"
        yield from initial.assumed
        if not before.finished:
            yield (
                "an initial state that never settles:"
                " even with all nodes online, there are always new actions"
            )


MAX_CHAINS = 2**18
"""With more chains, the runs of a verdict take longer than its time limit."""


def find_slow_colocation(pacemaker: Pacemaker) -> str:
    """Returns the id of a colocation that is part of too many negative chains; empty if there is none."""
    graph: dict[str, dict[str, str]] = {}
    for colocation in pacemaker.colocations:
        for dependent, avoided in _avoiding_pairs(colocation):
            graph.setdefault(dependent, {})[avoided] = colocation.id
    chains: dict[str, int] = {}
    try:
        for id_ in TopologicalSorter(graph).static_order():
            chains[id_] = 1 + sum(chains[other] for other in graph.get(id_, ()))
            if chains[id_] > MAX_CHAINS:
                return next(iter(graph[id_].values()))
    except CycleError:
        pass
    return ""


def _avoiding_pairs(colocation: Colocation) -> Iterator[tuple[str, str]]:
    """Yields the pairs of resources of which the first avoids the second.

    In a set with a negative score, each member avoids all earlier ones."""
    if (colocation.score or 0) < 0:
        yield from ((dependent.name, avoided.name) for dependent, avoided in colocation.pairs())
    for resource_set in colocation.sets:
        score = values.score(resource_set.element.get("score") or "") or colocation.score or 0
        if resource_set.sequential and score < 0:
            # A set of n members has 2**(n-1) chains, so these first members already exceed `MAX_CHAINS`.
            names = (
                member.name
                for member in islice(resource_set.members("role"), MAX_CHAINS.bit_length() + 1)
            )
            yield from ((later, earlier) for earlier, later in combinations(names, 2))


class RemainingQuorum(NamedTuple):
    """Whether the nodes that remain after a loss have quorum."""

    quorate: bool
    votes: str = ""
    """Their votes, such as `1 of 2 votes`. They may be left out if they are enough."""


def quorum_assumption(node_count: int, corosync: Corosync | None) -> str | None:
    """Returns the assumption that the verdict makes about quorum, if any."""
    if corosync is None:
        if node_count == 2:
            return (
                "'two_node: 1' is set (no corosync.conf given);"
                " without it, a single node has no quorum"
            )
        if node_count > 2:
            return "every node has one vote (no corosync.conf given)"
        return None
    if not corosync.votes.uses_votequorum:
        return "the remaining nodes have quorum: corosync.conf does not configure votequorum"
    if corosync.votes.device:
        return "the quorum device is available and votes for the remaining nodes"
    return None


def serves_quorum_device(corosync: Corosync | None, nodes: Iterable[str]) -> bool:
    """Returns whether the server of the quorum device is one of these nodes, and so goes down with it."""
    if corosync is None or (server := qnetd_node(corosync)) is None:
        return False
    named = (corosync_names(corosync)[0].get(name.lower()) for name in nodes)
    return any(node is not None and node.position == server[0].position for node in named)


def quorum_after_loss(
    lost: str, node_count: int, corosync: Corosync | None, absent: Sequence[str] = ()
) -> RemainingQuorum:
    """Returns whether the other nodes have quorum after the loss of a node.

    `node_count` includes the lost node. It is used if corosync.conf does not list
    them. `absent` are the nodes that were already offline."""
    if corosync is None:
        left = node_count - len({lost, *absent})
        # With two nodes, `quorum_assumption` says that two_node is assumed.
        if 2 * left > node_count or (node_count, left) == (2, 1):
            return RemainingQuorum(True)
        return RemainingQuorum(False, f"{left} of {node_count} votes")
    if not corosync.votes.uses_votequorum:
        return RemainingQuorum(node_count > 1)
    by_lower_name = corosync_names(corosync)[0]
    gone = [by_lower_name.get(name.lower()) for name in (lost, *absent)]
    total = corosync.votes.node_votes if corosync.nodes else node_count
    count = count_votes(
        corosync,
        total - sum(node.votes if node else 1 for node in gone),
        has_device_vote=not serves_quorum_device(corosync, (lost, *absent)),
    )
    # A tie breaker whose id is unknown is assumed to be among the remaining nodes. `count_votes` also
    # reports a tie for the smaller half of an odd number of votes, but only an exact half counts here.
    ids = {
        UNKNOWN_NODE_ID,
        *(other.nodeid or UNKNOWN_NODE_ID for other in corosync.nodes if other not in gone),
    }
    if count.votes >= count.needed or (count.expected % 2 == 0 and count.tie_breaker in ids):
        return RemainingQuorum(True)
    return RemainingQuorum(False, f"{count.votes} of {count.expected} votes")


def verdicts(subjects: Iterable[Subject]) -> tuple[Verdict, ...]:
    """Returns one verdict for each Pacemaker configuration.

    The nodes of a cluster have copies of the same configuration, so duplicates are simulated only once."""
    subjects = [subject for subject in subjects if subject.is_whole_configuration]
    results: list[Verdict] = []
    seen: set[str] = set()
    for corosync, subject in pair_configurations(subjects):
        if subject is None or subject.scope != PACEMAKER:
            continue
        configuration = _prepare_configuration(subject, corosync)
        if isinstance(configuration, Verdict):
            results.append(configuration)
            continue
        text = render(configuration.pacemaker.configuration)
        if text not in seen:
            seen.add(text)
            results.append(simulate_losses(configuration))
    return tuple(results)


def _prepare_configuration(
    subject: Subject, corosync_subject: Subject | None
) -> Configuration | Verdict:
    """Returns the configuration to simulate, or a verdict that says why it cannot be simulated."""
    path = subject.input.path
    file, pacemaker = subject.facts.get(PacemakerFile), subject.facts.get(Pacemaker)
    if isinstance(file, Unknown):
        return Verdict(path, unchecked=file.why)
    if isinstance(pacemaker, Unknown):
        return Verdict(path, unchecked=pacemaker.why)
    if file.first_session_sign is not None:
        return Verdict(path, unchecked="these are commands, not a whole configuration")
    if not file.accepted:
        return Verdict(path, unchecked=f"{NOTATIONS[file.notation].rejection_phrase} it")
    if not pacemaker.is_complete:
        return Verdict(path, unchecked="this is only a part of a configuration")
    if command := _missing_output_command(pacemaker):
        return Verdict(
            path, unchecked=f"placement depends on the nodes; add the output of {command}"
        )
    corosync = corosync_subject.facts.get(Corosync) if corosync_subject is not None else None
    return Configuration(
        path,
        pacemaker,
        corosync if isinstance(corosync, Corosync) else None,
        file.cib,
        _candidate_schemas(file),
        tuple(_current_locations(subject, pacemaker)),
    )


def _missing_output_command(pacemaker: Pacemaker) -> str:
    """Returns the command that shows what the scheduler needs and `pcs config` leaves out; empty if nothing
    is missing."""
    if HiddenParts.CAPACITIES in pacemaker.hidden_parts and pacemaker.property(
        "placement-strategy"
    ):
        return "pcs node utilization"
    if HiddenParts.NODE_ATTRIBUTES not in pacemaker.hidden_parts:
        return ""
    names = [
        *attribute_readers(pacemaker),
        *(element.get("target-attribute") for element in pacemaker.elements),
    ]
    measured = ping_resources(pacemaker)
    uses_attributes = any(
        name and name not in measured and not name.startswith("#") for name in names
    )
    return "pcs node attribute" if uses_attributes else ""


def _current_locations(subject: Subject, pacemaker: Pacemaker) -> Iterator[tuple[str, str]]:
    """Yields each resource other than clones with the node where it runs now.

    Stickiness keeps resources where they are, which may not be where they would first start."""
    state = subject.facts.get(ClusterState)
    if not isinstance(state, ClusterState):
        return
    for resource in state.resources:
        if (
            len(resource.nodes) == 1
            and not resource.is_clone_instance
            and resource.id in pacemaker.resources
        ):
            yield resource.id, resource.nodes[0]


def _candidate_schemas(file: PacemakerFile) -> tuple[str, ...]:
    named = file.cib.get("validate-with") if file.cib is not None else None
    if named is not None:
        return (named,)
    # A configuration for one release may be simulated by another.
    return tuple(dict.fromkeys([newest_schema(file.targets.pacemaker), *SHIPPED_SCHEMAS]))


def check_takeovers(
    scheduler: Scheduler,
    facts: Facts,
    readiness: Mapping[str, Readiness],
    lost: Sequence[str] | None = None,
) -> Takeovers | Unknown:
    """Asks the scheduler about the loss of each node in `lost`, by default of every member that is online,
    and checks whether the nodes that would take over can start the resources. It starts from the present
    status, and changes nothing.

    `facts` are those of any member. `readiness` is keyed by Pacemaker's name of each node. It lists the
    "needs" of each resource, such as files, accounts and ports, and says whether the node has them."""
    pacemaker, file, cluster = (
        facts.get(Pacemaker),
        facts.get(PacemakerFile),
        facts.get(ClusterState),
    )
    replications, corosync = facts.get(Replications), facts.get(Corosync)
    if not (
        isinstance(pacemaker, Pacemaker)
        and isinstance(file, PacemakerFile)
        and isinstance(cluster, ClusterState)
        and isinstance(replications, Replications)
        and has_status(file)
    ):
        return Unknown("needs the status of a running cluster", Missing.NOT_RUNNING)
    members = [node for node in cluster.nodes if node.type == "member"]
    conf = corosync if isinstance(corosync, Corosync) else None
    simulator = LossSimulator(
        Configuration("", pacemaker, conf, file.cib, ()),
        scheduler,
        tuple(node.name for node in members),
    )
    simulator.absent = [node.name for node in members if not node.online]
    checker = _TakeoverChecker(simulator, cluster, replications, readiness)
    simulator.is_explained = lambda resource, node: (
        checker.cause(resource, node) is not OutageCause.OTHER
    )
    before = Transition(cluster, file.source.data.lstrip(), (), frozenset(), finished=True)
    nodes = [node.name for node in members if node.online] if lost is None else lost
    failovers = scheduler.in_parallel(lambda node: checker.failover(node, before), nodes)
    return Takeovers("", tuple(failovers), tuple(checker.restarts()))


class _TakeoverChecker:
    """Compares the scheduler's plans with what the nodes have."""

    def __init__(
        self,
        simulator: LossSimulator,
        cluster: ClusterState,
        replications: Replications,
        readiness: Mapping[str, Readiness],
    ) -> None:
        self.simulator, self.pacemaker, self.cluster = simulator, simulator.pacemaker, cluster
        self.replications, self.readiness = replications.by_id, readiness
        self.now = active_nodes(cluster, self.pacemaker)

    def failover(self, lost: str, before: Transition) -> Failover:
        cluster = self.cluster
        if cluster.in_transition or cluster.maintenance or not (cluster.dc and cluster.quorate):
            return Failover(
                lost, unchecked=("the cluster is busy, in maintenance or without quorum",)
            )
        loss = self.simulator.simulate_loss(lost, before)
        if loss.unchecked:
            return Failover(lost, unchecked=(loss.unchecked,))
        targets, down, obstacles, unchecked = [*self._targets(loss)], [], [], []
        for name, why in loss.down:
            # A loss has notes if the whole cluster is affected, as by a lack of quorum or of fencing.
            cause = OutageCause.CLUSTER if loss.notes else self.cause(name, lost)
            if cause is OutageCause.REPLICATION and self._agent_decides(name, lost):
                unchecked.append(
                    f"'{name}': the agent only chooses a new primary once the old one is lost"
                )
            else:
                down.append(LostResource(name, why, cause))
        for resource, node, promotes in targets:
            if promotes:
                if why := self.replications[resource].why_not_promotable(node):
                    need = Need(NeedKind.REPLICA, resource, problem=why)
                    obstacles.append(StartObstacle(resource, node, need))
            elif node not in self.readiness or resource not in self.readiness[node].needs:
                unchecked.append(f"'{resource}' would move to {node}, which was not examined")
            else:
                for obstacle in self._obstacles(resource, node):
                    if obstacle.need.why_unchecked:
                        unchecked.append(
                            f"the test of '{resource}' on {node}: {obstacle.need.why_unchecked}"
                        )
                    else:
                        obstacles.append(obstacle)
        return Failover(lost, tuple(targets), tuple(down), tuple(obstacles), tuple(unchecked))

    def _targets(self, loss: Loss) -> Iterator[TakeoverTarget]:
        for resource, nodes, promoted in loss.placement:
            before, configured = self.now[resource], self.pacemaker.resources[resource]
            if before.nodes and not configured.is_fencing and configured.outermost.kind != "bundle":
                for node in nodes:
                    if node not in before.nodes or node in {*promoted} - {*before.promoted}:
                        yield TakeoverTarget(resource, node, node in before.nodes)

    def _obstacles(self, resource: str, node: str) -> Iterator[StartObstacle]:
        running = self.now[resource].nodes if resource in self.now else ()
        # The node is compared with one on which the resource runs: what is missing there too cannot be
        # needed. If it runs on `node` itself, there is no comparison, and only the problems that are certain
        # to prevent a start count.
        active = (self.readiness.get(name) for name in running if node not in running)
        return start_obstacles(resource, self.readiness[node], next(filter(None, active), None))

    def restarts(self) -> Iterator[StartObstacle]:
        """Yields what would keep resources from starting again on the nodes where they run or have
        failed."""
        for instances in by_resource(self.cluster):
            failed = (failure.node for failure in instances.failures if failure.task == "start")
            for node in {*instances.nodes, *failed} & self.readiness.keys():
                yield from (
                    obstacle
                    for obstacle in self._obstacles(instances.id, node)
                    if obstacle.need.problem
                )

    def _needed(self, name: str) -> list[Resource]:
        """Returns the resources that must run for the resource `name` to run."""
        primitives = self.pacemaker.resources[name].primitives()
        return [
            other for primitive in primitives for other in prerequisites(self.pacemaker, primitive)
        ]

    def _replicas(self, name: str, lost: str) -> Iterator[list[DataCopy]]:
        """Yields the replicas of each resource that `name` needs, and whose only primary is lost."""
        for resource in self._needed(name):
            replication = self.replications.get(resource.id)
            if replication and replication.primaries == [lost] and replication.replicas:
                yield replication.replicas

    def _agent_decides(self, name: str, lost: str) -> bool:
        """Returns whether a replica without a promotion score may still get one once the primary is lost.
        Some agents only then elect a new primary."""
        return all(
            any(copy.is_current or not copy.why_not_promotable for copy in replicas)
            for replicas in self._replicas(name, lost)
        )

    def cause(self, name: str, lost: str) -> OutageCause:
        """Returns the kind of reason that would keep a resource down after the loss of a node."""
        cluster, needed = self.cluster, self._needed(name)
        ids = {owner.id for resource in needed for owner in resource.self_and_ancestors}
        others = [node for node in cluster.nodes if node.name != lost and node.type == "member"]
        if any(not node.is_steady_member or node.standby or node.maintenance for node in others):
            return OutageCause.CLUSTER
        if any(
            all((copy.score or 0) <= 0 for copy in copies) for copies in self._replicas(name, lost)
        ):
            return OutageCause.REPLICATION
        failed = [failure.resource for failure in (*cluster.failures, *cluster.failed_probes)]
        failed += (count.resource for count in cluster.fail_counts)
        if not ids.isdisjoint(map(without_instance_number, failed)):
            return OutageCause.FAILURE
        if any(
            location.id.startswith("cli-") and location.element.get("rsc") in ids
            for location in self.pacemaker.locations
        ):
            return OutageCause.LEFTOVER
        tests = [make_exclusion_test(self.pacemaker, {node.name.lower()}) for node in others]
        is_limited = all(any(map(is_excluded, needed)) for is_excluded in tests)
        return OutageCause.INTENDED if is_limited else OutageCause.OTHER
