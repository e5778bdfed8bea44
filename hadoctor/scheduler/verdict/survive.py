"""Simulates the loss of each node, to find out whether a cluster would survive it.

First the scheduler decides where everything runs with all nodes online. Starting there, each node is lost
in turn, as in a power failure: if fencing is on, it is fenced first. If the other nodes have quorum, they
then start its resources. A simulation covers one transition; it is repeated until the cluster has
settled."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import partial
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.facts.node.cluster import ClusterState, ResourceState, without_instance_number
from hadoctor.facts.reasons import Reasons, SchedulerAnswer, WhyDownQuestion
from hadoctor.facts.simulation import NeverStarted
from hadoctor.model.cib.releases import SCHEMA_NAMES, first_release_with_schema
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.fencing_coverage import FencingPredictor
from hadoctor.model.pacemaker.node_attributes import marker_attributes
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.watchdog_fencing import is_sbd_running
from hadoctor.scheduler.daemons import is_dlm
from hadoctor.scheduler.display_names import ids_by_display_name
from hadoctor.scheduler.initial_cib import InitialCib, build_initial_cib
from hadoctor.scheduler.moves import active_nodes, find_moves, guest_node_name
from hadoctor.scheduler.node_loss import state_after_loss
from hadoctor.scheduler.objection import Objection, Risk
from hadoctor.scheduler.preview import settle, with_markers
from hadoctor.scheduler.recording import LARGE_CLUSTER_PRIMITIVES
from hadoctor.scheduler.remaining_quorum import quorum_after_loss, quorum_assumption
from hadoctor.scheduler.simulate import CRM_SIMULATE, Scheduler, SchedulerError, TooSlowError
from hadoctor.scheduler.situation import Situation
from hadoctor.scheduler.stopped import DownResource, explain_stopped, find_stopped
from hadoctor.scheduler.transition import ClusterAction, Transition
from hadoctor.scheduler.verdict import Loss, Placement, Verdict
from hadoctor.scheduler.verdict.never_started import find_never_started
from hadoctor.scheduler.verdict.slow_colocations import find_slow_colocation
from hadoctor.scheduler.without_monitors import without_monitors
from hadoctor.syntax.element import Element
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


LossJudge = Callable[[Configuration, str, Transition, ClusterState], Iterable[Objection]]
"""Returns the objections to the loss of a node, given the cluster before it and the state after it."""


def simulate_losses(
    configuration: Configuration,
    judge: LossJudge,
    timeout: float = TIMEOUT,
    route: SshRoute | None = None,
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
            return LossSimulator(configuration, scheduler, initial.nodes, judge).verdict(initial)
    except SchedulerError as error:
        if slow_colocation and isinstance(error, TooSlowError):
            return Verdict(
                path, unchecked=f"{error}: {ANTI_COLOCATION_MESSAGE.format(slow_colocation)}"
            )
        return Verdict(path, unchecked=str(error))


class LossSimulator:
    """Runs the simulations for one configuration. Without a `judge`, a loss has only what the scheduler
    sees."""

    def __init__(
        self,
        configuration: Configuration,
        scheduler: Scheduler,
        nodes: tuple[str, ...],
        judge: LossJudge | None = None,
    ) -> None:
        self.configuration = configuration
        self.judge = judge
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
        always_down, never_started = self._never_running(before)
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
            always_down=always_down,
            losses=tuple(losses),
            assumed=tuple(self._assumptions(initial, before)),
            placement=self._placement(before.state),
            never_started=never_started,
            settles=before.finished,
            usable_nodes=sum(
                node.name in self.nodes and not (node.standby or node.maintenance)
                for node in before.state.nodes
            ),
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

    def _never_running(
        self, start: Transition
    ) -> tuple[tuple[DownResource, ...], tuple[NeverStarted, ...]]:
        """Returns the resources that do not run, or are not promoted, even with all nodes online: first all
        of them, and then those that may be mistakes."""
        placement, resources = active_nodes(start.state, self.pacemaker), self.pacemaker.resources
        down_resources = {id_: False for id_, where in placement.items() if not where.nodes}
        for id_, where in placement.items():
            promotable = resources[id_].kind == "primitive" and resources[id_].promotable is True
            if promotable and where.nodes and not where.promoted:
                down_resources[id_] = True
        answers: dict[WhyDownQuestion, SchedulerAnswer] = {}

        def search(questions: Sequence[WhyDownQuestion]) -> Reasons:
            reasons = self._search_reasons(start, "", questions)
            answers.update((question, reasons.of(question)) for question in questions)
            return reasons

        down = explain_stopped(down_resources, start.state, self.pacemaker, search)
        ids = ids_by_display_name(down_resources, self.pacemaker)
        by_id = {ids[entry.resource]: entry for entry in down}
        return down, tuple(find_never_started(by_id, answers, self.pacemaker))

    def _search_reasons(
        self, after: Transition, lost: str, questions: Sequence[WhyDownQuestion]
    ) -> Reasons:
        from hadoctor.scheduler.why.down_reasons import find_reasons

        # The search for reasons gets only a quarter of the remaining time, as simulating the other losses
        # matters more.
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
        # crm_simulate does not record that fencing a guest stops its resources, so it fences the guest again
        # and again. The real cluster does that once.
        fencings = [action.node for action in after.actions if action.task == "fence"]
        settles = after.finished or len(fencings) > len(set(fencings))
        if not settles:
            notes.append("the cluster will never settle: the scheduler keeps planning new actions")
        objections = self.judge(self.configuration, node, before, after.state) if self.judge else ()
        for objection in objections:
            after = after._replace(state=self._state_after_harm(objection, after.state))
            if not cause:
                cause = objection.text
                notes.append(cause)
        down_resources = find_stopped(before.state, after.state, self.pacemaker)
        search = partial(self._search_reasons, after, node)
        return Loss(
            node,
            find_moves(before.state, after.state, self.pacemaker),
            explain_stopped(down_resources, after.state, self.pacemaker, search, cause),
            running=self._count_running(after.state),
            fenced=node in after.fenced,
            quorum=quorum.quorate,
            notes=tuple(notes),
            placement=self._placement(after.state),
            settles=settles,
        )

    def _state_after_harm(self, objection: Objection, state: ClusterState) -> ClusterState:
        if objection.risk is Risk.WATCHDOG:
            return state_after_loss(state, objection.subject, self.pacemaker)

        def is_down(resource: ResourceState) -> bool:
            if objection.risk is Risk.DLM:
                return is_dlm(resource)
            return without_instance_number(resource.id) == objection.subject

        resources = (item._replace(nodes=()) if is_down(item) else item for item in state.resources)
        return state._replace(resources=tuple(resources))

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
                "a lost node is really down (without fencing, that is not certain,"
                " and its resources may run on two nodes)"
            )
        if self.fencing.uses_watchdog and is_sbd_running(self.pacemaker) is None:
            yield "SBD is running on every node"
        if self.running:
            yield "resources other than clones are initially on their current nodes"
        yield from initial.assumed
        if not before.finished:
            yield (
                "an initial state that never settles:"
                " even with all nodes online, the scheduler keeps planning new actions"
            )
