"""Asks what the stop of a node does, and says which of the objections the options of a drill override.

What speaks against a real stop counts for a drill too, such as a loss of quorum. A node on standby keeps its
vote, so the drill would otherwise pass, and prove nothing about that stop.

A mere doubt refuses no drill, as the drill is the way to find out. Nor does a node that ssh cannot reach.
Only the requests and ports then show whether that node works."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from functools import partial
from typing import NamedTuple

from hadoctor.collect.probe.outage.meter import ProbedAddress
from hadoctor.collect.remote.route import SshRoute
from hadoctor.command import Command, sh
from hadoctor.diagnosis.examined_nodes import examined_nodes
from hadoctor.diagnosis.member_view import pacemaker_name
from hadoctor.diagnosis.run import Diagnosis, diagnose
from hadoctor.diagnosis.stop import ExaminedCluster, StopPlan
from hadoctor.diagnosis.stop.judge import judge_stop
from hadoctor.diagnosis.stop.takeover import MAY_BE_INTENDED, named_resources
from hadoctor.diagnosis.urgency import layer_of_code
from hadoctor.diagnosis.wait_conditions import unloaded_requests
from hadoctor.engine.registry import select_rules, split_codes
from hadoctor.engine.settings import Settings
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.processes import Stack
from hadoctor.facts.node.replication import ReplicaReports
from hadoctor.facts.node.requests import Requests
from hadoctor.facts.node.shell import shell_of
from hadoctor.finding import Reported, Severity
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.repair.observe.status import PacemakerStatus
from hadoctor.repair.work.standby import drill_standby, online_command
from hadoctor.repair.work.step import DrillStandby
from hadoctor.scheduler.objection import RISKS_OF_LEAVING, Objection, Risk, StopKind
from hadoctor.scheduler.plan.stop import Handover, predict_handover, with_stopped_offline
from hadoctor.scheduler.preview import BusyError, require_idle
from hadoctor.scheduler.simulate import CRM_SIMULATE, Scheduler
from hadoctor.scheduler.situation import Situation
from hadoctor.target import Targets

PREVIEW_TIMEOUT = 60.0
TIMER_MARGIN = 60
"""Seconds after `DrillPlan.limit` until the node's rollback timer ends the standby on its own."""
JUDGING_TIME = 900
"""Further seconds for a standby that may be kept: the nodes are examined, and a person may try a service."""
_NEVER_ALLOWED = (Risk.NOT_READY, Risk.TRANSITION, Risk.UNMANAGED, Risk.REPLICA)
_REPORTING_LAYERS = {
    Risk.QUORUM: ("quorum",),
    Risk.WATCHDOG: ("quorum", "fencing"),
    Risk.DLM: ("quorum", "resources"),
    Risk.FENCING: ("fencing",),
}
"""For the risks that are about no resource: the layers of the rules that report them as errors."""


class Examination(NamedTuple):
    """The cluster before or after a drill."""

    cluster: ExaminedCluster
    targets: Targets
    ignored: tuple[Reported, ...] = ()
    """The findings that the user has overridden. The nodes in `cluster` do not have them."""
    requests: Requests = Requests()
    """What the services answer to the node that runs the drill."""
    unloaded: tuple[str, ...] = ()
    """Why the site's requests may be missing."""
    routes: Mapping[str, SshRoute] = {}
    """How each node was reached, by Pacemaker's names."""

    def faults(self, kind: StopKind) -> Iterator[Objection]:
        """Yields what would keep a drill from passing, whatever it does. A test answers only for the requests
        and for what it moves, but a node is only given up if all services work."""
        for fault in self.cluster.service_faults():
            if kind is StopKind.DRAIN or fault.condition == "requests":
                yield Objection(Risk.TAKEOVER, fault.resource, fault.text)
        for why in self.unloaded:
            yield Objection(Risk.TAKEOVER, "", f"the site's health checks were not run: {why}")

    @property
    def unexamined(self) -> dict[str, str]:
        """Returns the members that were not examined, each with the reason."""
        members = (node.name for node in self.cluster.state.nodes if node.type == "member")
        nodes = (self.cluster.nodes[name] for name in members if name in self.cluster.nodes)
        return {node.name: node.why_unexamined for node in nodes if node.fact(Stack) is None}

    def updated(self, status: PacemakerStatus, cib: bytes) -> Examination:
        situation = self.cluster.situation._replace(cib=cib)
        cluster = self.cluster._replace(
            situation=situation, state=status.cluster, controller=status.controller
        )
        return self._replace(cluster=cluster)

    def ignores(self, objection: Objection) -> bool:
        """Returns whether the user has overridden a finding that reports the same fault."""
        if objection.risk in (Risk.TAKEOVER, Risk.FAILED_STOP):
            return any(objection.subject in named_resources(reported) for reported in self.ignored)
        layers = _REPORTING_LAYERS.get(objection.risk, ())
        errors = (reported for reported in self.ignored if reported.severity is Severity.ERROR)
        return any(layer_of_code(error.code) in layers for error in errors)


class DrillPreview(NamedTuple):
    """The answer about the stop of a node, which the user sees before a drill."""

    program: str
    """The scheduler and its version: `crm_simulate 2.1.5`."""
    before: ClusterState
    """The present state as the scheduler sees it."""
    answer: StopPlan


class DrillPlan(NamedTuple):
    node: str
    runs_on: str
    """The node that the drill runs on."""
    examination: Examination
    expected: DrillPreview  # the prediction that the user has seen
    addresses: tuple[ProbedAddress, ...]
    limit: float
    """Seconds for the cluster to settle after the standby begins, and again after it ends."""
    examine: Callable[[], Examination | Unknown]
    """Examines the cluster again."""
    allow_down: bool = False
    kind: StopKind = StopKind.DRILL
    """With DRAIN, the node stays on standby if the services work."""
    confirm_working: Callable[[tuple[str, ...]], bool] | None = None
    """Asks a person about the services that are untried or in doubt."""
    guard_route: SshRoute | None = None
    """The route to `node`, if another node runs the drill and SSH reaches it."""

    @property
    def timer_seconds(self) -> int:
        """Returns the time after which the rollback timer undoes a change of the drill."""
        return int(self.limit) + TIMER_MARGIN + (JUDGING_TIME if self.kind is StopKind.DRAIN else 0)

    @property
    def primaries(self) -> tuple[str, ...]:
        """Returns the primitives that are promoted before or during the standby."""
        places = (*self.handover.before.items(), *self.handover.after.items())
        return tuple(sorted({id_ for id_, place in places if place.promoted}))

    @property
    def standby(self) -> DrillStandby:
        nodes = self.examination.cluster.state.nodes
        members = tuple(node.name for node in nodes if node.type == "member" and node.online)
        return drill_standby(self.node, members, self.primaries)

    @property
    def pacemaker(self) -> Pacemaker:
        return self.examination.cluster.situation.pacemaker

    @property
    def end_of_standby(self) -> Command:
        """Returns the command with which the user ends the drill's standby."""
        return self.typed(sh("{}", online_command(self.node)))

    @property
    def on_options(self) -> tuple[str, ...]:
        return self.examination.cluster.on_options

    def typed(self, command: Command) -> Command:
        return self.examination.cluster.typed(command)

    @property
    def handover(self) -> Handover:
        return self.expected.answer.handover or Handover({}, {})


class Objections(NamedTuple):
    """Why a drill does not start. Both lists are empty after a dry run that has found nothing."""

    refusals: tuple[str, ...] = ()
    outages: tuple[str, ...] = ()
    """The objections that --allow-down would override."""


def read_examination(
    diagnosis: Diagnosis,
    status: PacemakerStatus,
    cib: bytes,
    ignore: Sequence[str],
    ask: Callable[[Pacemaker], Requests],
    route: SshRoute | None = None,
) -> Examination | Unknown:
    """Returns the cluster as this node sees it. `diagnosis` has the user's rules and settings, and `ignore`
    the values of --ignore. `ask` makes the requests, which needs no other node. With --on, `route` leads to
    the node that runs the drill."""
    snapshots, shown = diagnosis.snapshots, diagnosis.report.findings
    names = {result.route: result.name for result in snapshots.ssh_results}
    own_name = names.get(route) if route else snapshots.local_member_name
    local = (node for node in snapshots.members if node.name == own_name)
    member = next(local, snapshots.members[0])
    facts = member.facts.with_(
        {ReplicaReports: snapshots.replica_reports, ClusterState: status.cluster}
    )
    pacemaker = facts.get(Pacemaker)
    if isinstance(pacemaker, Unknown):
        return pacemaker
    # A fault that the settings hide from reports would still take a service down.
    full = diagnose(snapshots, select_rules(), Settings())
    ignored = tuple(_overridden(full.report.findings, shown, split_codes(ignore)))
    kept = tuple(reported for reported in full.report.findings if reported not in ignored)
    full = full._replace(report=full.report._replace(findings=kept))
    requests = ask(pacemaker)
    cluster = ExaminedCluster(
        Situation(pacemaker, cib),
        status.cluster,
        facts.with_({Requests: requests}),
        examined_nodes(full, status.cluster),
        shell_of(facts.get(Identity)),
        controller=status.controller,
        findings=shown,
    )
    if route:
        cluster = cluster._replace(route=route, source_options=diagnosis.node_options)
    unloaded = tuple(unloaded_requests(diagnosis))
    reached = {result.name: result.route for result in snapshots.ssh_results}
    routes = {
        pacemaker_name(node, status.cluster): reached[node.name]
        for node in snapshots.members
        if node.name in reached
    }
    return Examination(cluster, member.targets, ignored, requests, unloaded, routes)


def _overridden(
    findings: Sequence[Reported], shown: Sequence[Reported], ignore: tuple[str, ...]
) -> Iterator[Reported]:
    """Yields the findings that --ignore names. The settings only override errors, and what may be
    intended."""
    codes = {reported.code for reported in shown}
    errors = {reported.code for reported in shown if reported.severity is Severity.ERROR}
    for reported in findings:
        if reported.severity is Severity.ERROR:
            is_overridden = reported.code not in errors
        else:
            may_hide = reported.code.startswith(ignore) or isinstance(
                reported.finding.data, MAY_BE_INTENDED
            )
            is_overridden = may_hide and reported.code not in codes
        if is_overridden:
            yield reported


def preview_standby(
    cluster: ExaminedCluster, node: str, kind: StopKind = StopKind.DRILL
) -> DrillPreview:
    """Predicts a standby of the node. Raises SchedulerError if the scheduler gives no answer."""
    cluster = cluster._replace(state=with_stopped_offline(cluster.state, cluster.situation.cib))
    with Scheduler(PREVIEW_TIMEOUT, cluster.route) as scheduler:
        program = f"{CRM_SIMULATE} {scheduler.version()}".strip()
        try:
            before = require_idle(scheduler, cluster.situation.cib)
        except BusyError:
            before = cluster.state._replace(in_transition=True)
            cluster = cluster._replace(state=before)
        predict = partial(predict_handover, scheduler, cluster.situation, before, (node,))
        return DrillPreview(program, before, judge_stop(cluster, [node], kind, predict))


def objections_to(
    answer: StopPlan, examination: Examination, kind: StopKind = StopKind.DRILL, *, allow_down: bool
) -> Objections:
    """Returns the objections that the user has not overridden. Each names its override, if it has one."""
    refusals, outages = [], []
    for objection in answer.objections:
        risk, subject, text = objection
        if risk in _NEVER_ALLOWED:
            refusals.append(text)
        elif risk is Risk.FINDING:
            refusals.append(f"{text} (override with --ignore {subject})")
        elif not (allow_down or examination.ignores(objection)):
            if risk is Risk.OUTAGE:
                text = f"'{subject}' would be down during the test"
            elif risk in RISKS_OF_LEAVING:
                text = f"a real stop of {answer.nodes[0]} would be unsafe: {text}"
            outages.append(f"{text} (override with --allow-down)")
    outages += (
        f"the drill could not pass: {fault.text} (override with --allow-down)"
        for fault in examination.faults(kind)
        if not (allow_down or examination.ignores(fault))
    )
    # Without a prediction, `unknown` says why there is none.
    unpredictable = () if answer.handover else answer.unknown
    return Objections(tuple(dict.fromkeys(refusals)) or unpredictable, tuple(outages))
