"""Keeps the latest diagnosis during `--fix` and `--fix-cluster`, and plans repairs from it."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from contextlib import contextmanager
from functools import cache, partial
from typing import NamedTuple, Protocol

from hadoctor.collect.remote.survey import running_nodes
from hadoctor.collect.snapshots import Snapshots, local_snapshots
from hadoctor.diagnosis.run import Diagnosis, diagnose
from hadoctor.engine import Report
from hadoctor.engine.registry import RuleSelection
from hadoctor.engine.settings import Settings
from hadoctor.engine.upgrade import with_upgrade
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.subject import SCOPES
from hadoctor.finding import Reported, Severity
from hadoctor.repair.apply.sessions import local_access, read_only_access
from hadoctor.repair.choose.copies import Proposal, proposals
from hadoctor.repair.choose.lost_peers import has_sample_file, lost_peers
from hadoctor.repair.choose.transfer import Transfer
from hadoctor.repair.choose.wanted import PACKET_CODES
from hadoctor.repair.gate.gate import Gate, local_gate, opens_firewall_links
from hadoctor.repair.gate.jobs import SELECTED_WITH, Job, RepairPlan, repair_plan
from hadoctor.repair.gate.local_rollout_gate import gate_for
from hadoctor.repair.gate.prediction import Prediction
from hadoctor.repair.observe.down_services import down_services
from hadoctor.repair.observe.hosts import LiveHost, live_hosts
from hadoctor.repair.observe.status import NodeAccess, poll
from hadoctor.repair.observe.waiting import wait
from hadoctor.repair.offer import plan_this_node
from hadoctor.repair.permit.operator import RepairOperator
from hadoctor.repair.permit.permissions import Scope
from hadoctor.repair.plan.cluster import cluster_procedures, without_separate_key_copy
from hadoctor.repair.plan.context import Context
from hadoctor.repair.plan.first_start import start_together
from hadoctor.repair.plan.healthy_peers import with_differences
from hadoctor.repair.plan.local_rollout import absent_nodes, with_local_rollouts
from hadoctor.repair.plan.node_plan import Plan
from hadoctor.repair.plan.planners.hosts_file import codes_cured_in_hosts_file
from hadoctor.repair.remote_plan import plan_remote_nodes
from hadoctor.repair.retry_planner import with_retries
from hadoctor.repair.typed_cleanups import with_typed_cleanups
from hadoctor.repair.work.actions import Rollout
from hadoctor.repair.work.refusal import RefusedError
from hadoctor.repair.work.step import Disruption, Repair
from hadoctor.target import Targets

IDLE_TIMEOUT = 20.0
"""Seconds that a busy cluster gets to finish, before hadoctor plans for it."""


class Diagnoser(Protocol):
    """Collects snapshots of the nodes, and applies a fixed selection of rules to them."""

    rules: RuleSelection
    settings: Settings
    on: Sequence[str] | None
    """The nodes to begin with, as --on names them."""

    def poll(self) -> Diagnosis:
        """Collects new snapshots, and returns their diagnosis."""

    def poll_again(self, earlier: Diagnosis) -> Diagnosis:
        """Diagnoses all nodes again, by the routes that worked for the `earlier` diagnosis."""

    def diagnose(self, snapshots: Snapshots) -> Diagnosis:
        """Returns the diagnosis of existing snapshots."""


class PlanRequest(NamedTuple):
    """What the user wants to have repaired."""

    scope: Scope
    targets: Targets
    """The releases that --target names. A distribution among them is a planned upgrade."""
    has_selection: bool = False
    """Whether --select has chosen the rules."""
    with_infos: bool = False
    """Whether info findings are repaired too."""


class RepairPlanner:
    """Diagnoses the nodes and plans their repairs. `diagnosis` has the findings of the selected rules, and
    `full_diagnosis` has those of all rules.

    `diagnoser` applies the selected rules, and has made `diagnosis`. `full_diagnoser` applies all rules, as
    a finding can prevent a repair, or show its harm, even if its rule was not selected."""

    def __init__(
        self,
        request: PlanRequest,
        diagnosis: Diagnosis,
        diagnoser: Diagnoser,
        full_diagnoser: Diagnoser,
        operator: RepairOperator,
    ) -> None:
        self.scope, self._request, self._operator = request.scope, request, operator
        self._diagnoser, self._full_diagnoser = diagnoser, full_diagnoser
        self._selected = {code for kind in SCOPES for code, _ in self._diagnoser.rules.names(kind)}
        """The codes of the selected rules."""
        self.installed: list[Transfer] = []
        """The files that this run has copied to nodes so far."""
        self.basis = ""
        """See `SavedPlan.basis`. A plan of repairs has none."""
        self._proposals: dict[object, tuple[Reported, ...]] = {}
        self._set_diagnosis(diagnosis)

    def find_unlisted_nodes(self, *, may_guess: bool) -> None:
        """Diagnoses further nodes if the first one has no nodelist: those that a running corosync still
        knows and, with `may_guess`, those that the node's other files name."""
        if destinations := self._unlisted_destinations(may_guess=may_guess):
            self._diagnoser.on = destinations
            self.diagnose_again()

    def _unlisted_destinations(self, *, may_guess: bool) -> list[str]:
        snapshots = self.diagnosis.snapshots
        facts = snapshots.members[0].facts
        if may_guess and not snapshots.members[1:] and (peers := lost_peers(facts)):
            route = snapshots.ssh_results[0].route
            user = route.destination.removesuffix(route.host)
            return [*filter(None, [route.destination]), *(user + peer for peer in peers)]
        if has_sample_file(facts):
            return []
        return running_nodes(snapshots.ssh_results, snapshots.unreachable)

    def diagnose_again(self) -> None:
        if not self.scope.is_local:
            self._set_diagnosis(self._diagnoser.poll_again(self.diagnosis))
            return
        diagnosis = self._diagnoser.poll()
        (before,), (node,) = self.diagnosis.snapshots.members, diagnosis.snapshots.members
        if node.name != before.name:
            # A repair has set the host name. The run's lock and its access still have the old one.
            snapshots = diagnosis.snapshots._replace(members=(node._replace(name=before.name),))
            diagnosis = self._diagnoser.diagnose(snapshots)
        self._set_diagnosis(diagnosis)

    def _set_diagnosis(self, diagnosis: Diagnosis) -> None:
        self.diagnosis = self.full_diagnosis = diagnosis
        if self._full_diagnoser is not self._diagnoser:
            self.full_diagnosis = self._full_diagnoser.diagnose(diagnosis.snapshots)

    @contextmanager
    def access(self) -> Iterator[NodeAccess]:
        """Yields read access to the nodes, which needs no lock."""
        if self.scope.is_local:
            (node,) = self.diagnosis.snapshots.members
            yield local_access(node.name, node.targets)
        else:
            with read_only_access(self.diagnosis.snapshots.ssh_results) as access:
                yield access

    def hosts(self) -> list[LiveHost]:
        return live_hosts(self.diagnosis.snapshots)

    def report_on(self, node: str) -> Report:
        """Returns the report by which a job on `node` is judged: the diagnosis of that node alone. For an
        empty name, it returns the report of the cluster. Raises RefusedError if the node no longer
        answers."""
        if not node or self.scope.is_local:
            return self.full_diagnosis.report
        snapshots, diagnoser = self.diagnosis.snapshots, self._full_diagnoser
        for member, result in zip(snapshots.members, snapshots.ssh_results, strict=True):
            if result.name == node:
                node_diagnosis = diagnose(
                    local_snapshots(result.node, member.targets),
                    diagnoser.rules,
                    diagnoser.settings,
                )
                report = with_differences(node_diagnosis.report, self.full_diagnosis.report)
                upgrade_targets = self._request.targets
                if not upgrade_targets.distribution:
                    return report
                return with_upgrade(report, upgrade_targets, diagnoser.rules, diagnoser.settings)
        raise RefusedError(f"{node} no longer answers")

    def why_not_reached(self, job: Job, access: NodeAccess) -> str:
        """Returns how the cluster differs from what a job was to install. A repair only has findings."""
        return ""

    def checks(self, code: str) -> bool:
        """Returns whether the full diagnosis runs this rule."""
        rules = self._full_diagnoser.rules
        return any(code == other for kind in SCOPES for other, _ in rules.names(kind))

    def plan(self, access: NodeAccess) -> RepairPlan:
        """Plans all repairs once the cluster is idle. `permit/` decides which of them may run."""
        self._wait_until_idle(access)
        snapshots = self.diagnosis.snapshots
        gate = Gate(
            access, [node.name for node in snapshots.members], diagnosis=self.full_diagnosis
        )
        with self._operator.progress("planning repairs"):
            if self.scope.is_local:
                plan = self._plan_this_node(access, gate)
            else:
                plan = self._plan_all_nodes(access, gate)
        return with_typed_cleanups(plan, snapshots, gate)

    def _plan_this_node(self, access: NodeAccess, gate: Gate) -> RepairPlan:
        snapshots = self.diagnosis.snapshots
        (node,) = snapshots.members
        own_plan = self.plan_here(self.full_diagnosis, access)
        absent: tuple[str, ...] = ()
        if self.scope is Scope.WITHOUT_SSH:
            own_plan = self._with_local_rollouts(own_plan, access)
            absent = absent_nodes(node.facts)
        # Without ssh, rollouts are only printed for the user, and must be predicted from this node's view
        # of the cluster.
        gate_of_node = cache(
            partial(local_gate, access, node.name, node.facts.get(RunningMap), self.full_diagnosis)
        )

        def predict(rollout: Rollout) -> Prediction:
            if rollout.peers:
                return gate_for(access, rollout, None, self.full_diagnosis).rollout(rollout)
            return gate_of_node().predict_printed(rollout)

        plans = {node.name: with_retries(own_plan, snapshots, access)}
        plan = repair_plan((), (), plans, {node.name: node.facts}, gate, predict)
        return plan._replace(absent_nodes=absent)

    def _plan_all_nodes(self, access: NodeAccess, gate: Gate) -> RepairPlan:
        snapshots = self.diagnosis.snapshots
        hosts = self.hosts()
        all_findings = self._steady_findings()
        differing = [file for file in proposals(hosts) if file.code in self._selected]
        files = without_separate_key_copy(differing, hosts, all_findings)
        plans = {
            name: with_retries(plan, snapshots, access)
            for name, plan in self._node_plans(files, access).items()
        }
        copies = [*self.installed, *(copy for file in files for copy in file.transfers)]
        repairs = tuple(repair for node in plans.values() for repair in node.repairs)
        # Repairs that open blocked links are carried out first, so no cluster-wide procedure is planned
        # for the findings that they cure.
        cured_by_opening = {
            cure.key
            for repair in repairs
            if opens_firewall_links(repair.cures)
            for cure in repair.cures
        }
        findings = [
            reported
            for reported in all_findings
            if (reported.code, reported.finding.about) not in cured_by_opening
        ]
        selected = self._selected - codes_cured_in_hosts_file(repairs)
        procedures = [
            *start_together(hosts, findings, selected),
            *cluster_procedures(copies, hosts, findings, selected),
        ]
        facts = {node.name: node.facts for node in snapshots.members}
        return repair_plan(files, procedures, plans, facts, gate, cache(gate.rollout))

    def plan_here(self, diagnosis: Diagnosis, access: NodeAccess) -> Plan:
        (node,) = diagnosis.snapshots.members
        world = access.world(node.name)
        return plan_this_node(
            diagnosis,
            world,
            self._is_shown,
            selected=self._request.has_selection,
            has_ssh=self.scope is not Scope.WITHOUT_SSH,
        )

    def _with_local_rollouts(self, plan: Plan, access: NodeAccess) -> Plan:
        (node,) = self.full_diagnosis.snapshots.members
        findings = self._steady_findings()
        shown = tuple(filter(self._is_shown, findings))
        context = Context(shown, findings, access.world(node.name), node.targets)
        host = LiveHost(node.name, node.facts, node.targets.corosync)
        down = down_services(self.full_diagnosis)
        return with_local_rollouts(plan, host, context, self._selected, down)

    def _steady_findings(self) -> tuple[Reported, ...]:
        """Returns the findings, with the earlier proposals that rest on packets. A short capture can miss
        those, so they hold until a file or the membership changes."""
        findings, state = self.full_diagnosis.report.findings, []
        for node in self.full_diagnosis.snapshots.members:
            host = LiveHost(node.name, node.facts, node.targets.corosync)
            state.append((host.conf and host.conf.source.data, host.running.member_ids))
        seen = tuple(
            item
            for item in findings
            if item.code in PACKET_CODES and item.finding.fix and item.finding.fix.evidence
        )
        if seen:
            self._proposals = {tuple(state): seen}
            return findings
        return *findings, *self._proposals.get(tuple(state), ())

    def _is_shown(self, finding: Reported) -> bool:
        return self._is_selected(finding) and (
            self._request.with_infos or finding.severity > Severity.INFO
        )

    def causes(self) -> dict[str, set[str]]:
        """Returns for each node the codes of the selected root causes on it, and those of info findings if
        these are shown. A finding that names no node counts for all nodes."""
        report = self.diagnosis.report
        shown = [cause.finding for cause in report.causes]
        if self._request.with_infos:
            shown += (finding for finding in report.findings if finding.severity is Severity.INFO)
        codes: dict[str, set[str]] = {}
        for cause in filter(self._is_selected, shown):
            for name in cause.on or [
                result.name for result in self.diagnosis.snapshots.ssh_results
            ]:
                codes.setdefault(name, set()).add(cause.code)
        return codes

    def _is_selected(self, finding: Reported) -> bool:
        """Returns whether the rule of a finding is selected. Some edits of the configuration need a second
        rule to be selected too: `SELECTED_WITH` says, for example, that a stopped fence device (FEN008) is
        only started if the rule about stopped resources (RES022) is selected."""
        fix = finding.finding.fix
        required = (
            SELECTED_WITH.get(finding.code, finding.code) if fix and fix.edits else finding.code
        )
        return self._selected >= {finding.code, required}

    def _wait_until_idle(self, access: NodeAccess) -> None:
        """Waits for the end of a running transition, and diagnoses again if there was one."""
        was_busy = []

        def obstacle() -> str:
            was_busy.append(poll(access, access.routes).in_transition)
            return "the cluster is busy" if was_busy[-1] else ""

        wait(obstacle, IDLE_TIMEOUT, self._operator.say)
        if was_busy[0]:
            self.diagnose_again()

    def _node_plans(self, files: Collection[Proposal], access: NodeAccess) -> dict[str, Plan]:
        """Returns the plan of each node, which is made from its own findings and what its peers show.

        If a node may have a wrong copy of a file, its plan would take that copy for granted, and could
        contradict the plan for the cluster. So a node with a suspect corosync.conf gets no plan, and one
        with a suspect authkey gets only repairs that disrupt nothing."""
        diagnoser, snapshots, causes = self._full_diagnoser, self.diagnosis.snapshots, self.causes()
        suspect_files = {name: file.file for file in files for name in file.suspect_nodes}
        upgrade = self.diagnosis.report.upgrade
        preparations = {finding.code for finding in upgrade.preparations} if upgrade else set()
        codes = {
            node.name: causes.get(node.name, set()) | preparations
            for node in snapshots.members
            if suspect_files.get(node.name, "authkey") == "authkey"
        }
        answers = plan_remote_nodes(
            self.full_diagnosis,
            codes,
            access,
            diagnoser.rules,
            diagnoser.settings,
            selected=self._request.has_selection,
            upgrade_to=self._request.targets if preparations else None,
        )
        plans = {}
        for name, planned in answers.items():
            if planned is None:
                self._operator.say(f"{name} no longer answers, so its repairs must be run there")
            else:
                plans[name] = _only_harmless(planned) if name in suspect_files else planned
        return plans


def _only_harmless(planned: Plan) -> Plan:
    repairs: Iterator[Repair] = (
        repair for repair in planned.repairs if repair.disruption is Disruption.NONE
    )
    return planned._replace(repairs=tuple(repairs), procedures=())
