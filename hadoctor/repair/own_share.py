"""Plans the share of one node in a change of the cluster, for `--fix` without ssh.

A share is a rollout of this node alone. It corrects corosync.conf where the right content is certain, and
makes the daemons use it. The same command on the other nodes does their shares."""

from __future__ import annotations

import sys
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from hadoctor.condition import Condition
from hadoctor.diagnosis.graph import causal_role
from hadoctor.diagnosis.urgency import when_of
from hadoctor.edit import apply, set_value
from hadoctor.engine.fix import make_checker, new_errors, non_overlapping
from hadoctor.engine.registry import rule_of, select_rules
from hadoctor.facts import Facts, Unknown
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.config_drift import differences
from hadoctor.facts.node.next_boot import NextBoot
from hadoctor.facts.node.outdated_key import is_key_newer_than_daemon, reload_reads_key
from hadoctor.facts.node.packet_paths import PacketPaths
from hadoctor.facts.node.processes import Stack
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.services import Services
from hadoctor.facts.node.udp_sockets import Sockets
from hadoctor.facts.node.votequorum import QuorumState
from hadoctor.finding import Applicability, Edit, Reported, Severity
from hadoctor.model.address import IpLiteral, parse
from hadoctor.model.corosync import Corosync, CorosyncFile
from hadoctor.phrase import listed
from hadoctor.repair.cluster_plan import separates
from hadoctor.repair.file_versions import LiveHost, why_rejected
from hadoctor.repair.node_plan import Plan
from hadoctor.repair.peer_settings import edits_to_match_peers
from hadoctor.repair.planners.cluster_context import ClusterContext
from hadoctor.repair.planners.conf_change import conf_test, parse_conf, reads_conf
from hadoctor.repair.planners.conf_drift import is_drift, match_running
from hadoctor.repair.planners.context import Context, symptoms_of
from hadoctor.repair.procedure import Procedure, Urgency
from hadoctor.repair.proposed_files import link_network
from hadoctor.repair.rollout.actions import (
    CONF,
    COROSYNC,
    PACEMAKER,
    Action,
    Execute,
    Install,
    Reload,
    Rollout,
    Start,
    TextEdit,
    WhileStopped,
)
from hadoctor.repair.share_gate import (
    TWO_NODE,
    gives_quorum_alone,
    may_differ,
)
from hadoctor.repair.step import FILE_ARG, CuredSymptom, Disruption, Repair, Run
from hadoctor.repair.transfer import Transfer
from hadoctor.rule import When
from hadoctor.thing import daemon

_CERTAIN = (Applicability.SAFE, Applicability.UNSAFE)
_BREAKS_CLUSTER = Condition.NO_QUORUM | Condition.CUT_OFF | Condition.COROSYNC_DOWN
_WRONG_ADDRESS, _FOREIGN_BINDNETADDR, _ON_LOOPBACK = "NET031", "NET006", "RUN294"
_SENDS_ELSEWHERE = "RUN350"


def absent_nodes(facts: Facts) -> tuple[str, ...]:
    """Returns the other nodes that are not known to be in one cluster with this one."""
    cluster = ClusterContext.derived(facts)
    return () if cluster.all_are_members else cluster.missing or cluster.peers


def awaited_nodes(
    work: Transfer | Repair | Rollout, facts: Facts, *, is_share: bool
) -> tuple[str, ...]:
    """Returns the nodes that this one waits for, if `work` has started its daemons. `is_share` says that the
    user will go on to those nodes."""
    cluster, stack = ClusterContext.derived(facts), facts.get(Stack)
    if isinstance(work, Repair) and PACEMAKER in _started_units(work):
        waits = isinstance(stack, Stack) and stack.pacemaker is None
    else:
        lacks_quorum = cluster.quorum is not None and not cluster.quorum.quorate
        waits = is_share and starts_corosync(work) and (isinstance(work, Rollout) or lacks_quorum)
    return cluster.missing if waits else ()


def starts_corosync(work: Transfer | Repair | Rollout) -> bool:
    if isinstance(work, Rollout):
        starts = (action for action in work.actions if isinstance(action, (Start, WhileStopped)))
        return any(COROSYNC in start.units for start in starts)
    return isinstance(work, Repair) and COROSYNC in _started_units(work)


def is_due_to_waiting(reported: Reported, *, is_new: bool) -> bool:
    """Returns whether a finding is to be expected on a node that waits for the others."""
    is_about_pacemaker = daemon(PACEMAKER) in reported.finding.about
    return when_of(reported) is not When.SETUP and (is_new or is_about_pacemaker)


def with_own_share(plan: Plan, node: str, facts: Facts, context: Context) -> Plan:
    """Adds the share of `node` to its plan, in place of what is planned for the same findings. The
    `findings` of the context are those that may be repaired, and `related` are all."""
    cluster = ClusterContext.derived(facts)
    if cluster.proxmox or not (cluster.local and cluster.peers):
        return plan
    planner = _SharePlanner(node, facts, cluster, context)
    shares = (*planner.conf_shares(),)
    if any(starts_corosync(rollout) for share in shares for rollout in share.rollouts):
        # The restart also starts Pacemaker.
        others = (repair for repair in plan.repairs if PACEMAKER not in _started_units(repair))
        plan = plan._replace(repairs=tuple(others))
    shares += (*planner.start_shares(plan),)
    cured = {symptom.key for share in shares if share.rollouts for symptom in share.cures}

    def stays(item: Repair | Procedure) -> bool:
        return not (item.cures and all(symptom.key in cured for symptom in item.cures))

    return plan._replace(
        repairs=tuple(filter(stays, plan.repairs)),
        procedures=(*shares, *filter(stays, plan.procedures)),
    )


class _SharePlanner(NamedTuple):
    node: str
    """The host's name, under which it is locked. The nodelist may have another one."""
    facts: Facts
    cluster: ClusterContext
    context: Context

    def conf_shares(self) -> Iterator[Procedure]:
        """Yields the share that corrects corosync.conf, makes the running corosync use it, or both."""
        conf, stack = self.facts.get(CorosyncFile), self.facts.get(Stack)
        if isinstance(conf, Unknown) or isinstance(stack, Unknown) or not reads_conf(stack):
            return
        old = conf.source.data
        if conf.source.name != CONF or self.context.world.read(CONF) != old:
            return
        new, cures = self._corrected(conf)
        model = parse_conf(new, self.context.targets)
        if model is None or why_rejected(new, model.target):
            return
        check = conf_test(FILE_ARG, model.target)
        edit = (Install((self.node,), CONF, TextEdit(old, new), check),) if new != old else ()
        running = self.facts.get(RunningMap)
        if isinstance(running, RunningMap):
            yield from self._activation(model, running, edit, cures)
        elif edit and stack.corosync is None:
            yield self._share(f"correct {CONF}", symptoms_of(cures), Disruption.RELOAD, *edit)

    def start_shares(self, plan: Plan) -> Iterator[Procedure]:
        """Yields the planned starts as shares, in which Pacemaker waits for the other nodes. With more than
        two nodes, a start that is a repair stays one: it need not wait for a stopped node if Pacemaker
        already runs on the others."""
        if self._uses_sbd:
            return
        for repair in plan.repairs:
            units = _started_units(repair)
            # A share would lose the edits without which the start fails.
            only_starts = all(isinstance(step, Run) for step in repair.steps)
            if COROSYNC in units and only_starts and len(self.cluster.peers) == 1:
                yield self._start(units, repair.cures, repair.disruption)
        for procedure in plan.procedures:
            if procedure.urgency is Urgency.LATER:
                continue
            for rollout in procedure.rollouts:
                steps = rollout.actions[1:]  # The first action requires that the others run.
                own = [
                    step._replace(nodes=(self.node,))
                    for step in steps
                    if isinstance(step, (Execute, Start)) and step.nodes == (self.cluster.local,)
                ]
                if not (own and len(own) == len(steps) and isinstance(last := own[-1], Start)):
                    continue
                if COROSYNC in last.units or self.cluster.all_are_members:
                    yield self._start(last.units, procedure.cures, rollout.disruption, *own[:-1])

    def _start(
        self,
        units: tuple[str, ...],
        cures: tuple[CuredSymptom, ...],
        cost: Disruption,
        *preparations: Action,
    ) -> Procedure:
        start = Start((self.node,), units)
        return self._share(f"start {listed(units)}", cures, cost, *preparations, start)

    def _corrected(self, conf: CorosyncFile) -> tuple[bytes, tuple[Reported, ...]]:
        """Returns the right text, and the findings that it fixes. config_version stays as it is: it is not
        known here whether the other nodes need the edit, and one with a lower version cannot start."""
        old, running, context = conf.source.data, self.facts.get(RunningMap), self.context
        if isinstance(running, RunningMap) and not running.is_package_sample:
            fixed = match_running(context, old, running)
            if fixed and (restored := fixed.cures(context.findings)):
                return fixed.new, restored
        faults = [
            reported
            for reported in context.findings
            if reported.finding.at.source is conf.source and _is_fault(reported)
        ]
        cures = non_overlapping([fault for fault in faults if _has_certain_fix(fault)])
        edits = [edit for cure in cures if cure.finding.fix for edit in cure.finding.fix.edits]
        for fault in faults:
            edit = self._address_edit(conf, fault) or self._bindnetaddr_edit(conf, fault)
            if edit and fault not in cures:
                cures, edits = [*cures, fault], [*edits, edit]
        if not edits and (misdirected := context.with_code(_SENDS_ELSEWHERE)):
            cures, edits = [*misdirected], self._edits_to_match_peers(conf)
        if not edits:
            return old, ()
        new, check = apply(old, edits), make_checker(CONF, select_rules((), ()), context.targets)
        return (old, ()) if new_errors(check(old), check(new)) else (new, tuple(cures))

    def _edits_to_match_peers(self, conf: CorosyncFile) -> list[Edit]:
        """Returns the edits for a node that is alone and has nothing to lose. It is not known which side
        has the intended values, but one that serves must keep its own."""
        paths, quorum = self.facts.get(PacketPaths), self.cluster.quorum
        is_alone = self.cluster.missing == self.cluster.peers
        is_known = quorum is not None and not (
            self._runs_pacemaker and isinstance(self.facts.get(ClusterState), Unknown)
        )
        if not (is_alone and is_known) or self._serves or isinstance(paths, Unknown):
            return []
        return edits_to_match_peers(conf, paths) if isinstance(conf, Corosync) else []

    def _address_edit(self, conf: CorosyncFile, fault: Reported) -> Edit | None:
        """Returns the edit for an address that this host lacks, if it has just one in that network, and
        that one is fixed. If the host's network configuration has the missing address, the file is right."""
        interfaces, boot = self.facts.get(Interfaces), self.facts.get(NextBoot)
        if fault.code != _WRONG_ADDRESS or isinstance(interfaces, Unknown):
            return None
        if isinstance(boot, Unknown) or boot.unapplied_addresses or not isinstance(conf, Corosync):
            return None
        for node in conf.nodes:
            for entry in node.addresses.values():
                written = parse(entry.text)
                if entry.span == fault.finding.at and isinstance(written, IpLiteral):
                    own = interfaces.in_network_of(written)
                    is_certain = len(own) == 1 and not own[0].dynamic
                    return set_value(entry.pair, str(own[0].literal)) if is_certain else None
        return None

    def _bindnetaddr_edit(self, conf: CorosyncFile, fault: Reported) -> Edit | None:
        """Returns the edit for a bindnetaddr in no network of this host, if only one network can be meant."""
        if fault.code != _FOREIGN_BINDNETADDR or not isinstance(conf, Corosync):
            return None
        host = LiveHost(self.node, self.facts, conf.target, sys.version_info[:2])
        for link in host.foreign_bindnetaddrs:
            entry = conf.interfaces[link]["bindnetaddr"]
            if entry.span == fault.finding.at and (network := link_network(host, [host], link)):
                return set_value(entry.pair, str(network.first))
        return None

    def _activation(
        self,
        conf: Corosync,
        running: RunningMap,
        edit: tuple[Install, ...],
        cures: tuple[Reported, ...],
    ) -> Iterator[Procedure]:
        """Yields the edit with the reload or restart after which corosync runs with the files."""
        context = self.context
        drift = differences(conf, running, self.facts.get(Sockets))
        outdated = [
            item for item in context.findings if is_drift(item) or item.code == _ON_LOOPBACK
        ]
        if not (edit or outdated):
            drift = ()  # The user has not selected it.
        is_alone = len(running.member_ids) < 2
        has_new_key = running.encrypts and is_key_newer_than_daemon(self.facts)
        rejections = _rejections(context.findings) if is_alone and has_new_key else ()
        needs_restart = is_alone and (
            not all(map(may_differ, drift))
            or any(map(_binds_to_loopback, (*cures, *outdated)))
            or (rejections and not reload_reads_key(conf))
            or (gives_quorum_alone(drift) and not self._is_quorate)
        )
        pending = [setting for setting in drift if setting.key == TWO_NODE or not is_alone]
        is_reloadable = bool(pending) and all(map(may_differ, drift))
        symptoms = symptoms_of((*cures, *outdated, *rejections))
        if needs_restart:
            if not any(separates(item) for item in context.related if item not in cures):
                yield self._restart(running, edit, symptoms)
        elif edit and not (is_alone and (drift or rejections)):
            # A reload would also activate the files of the other members.
            cured = symptoms_of(cures) if drift else symptoms
            yield self._share(f"correct {CONF}", cured, Disruption.RELOAD, *edit)
        elif edit or rejections or is_reloadable:
            title = f"reload {'the new key' if rejections else CONF}"
            title = f"correct and reload {CONF}" if edit else title
            # A node that gains members may start or move resources.
            cost = Disruption.RELOAD if self._is_quorate and not rejections else Disruption.FAILOVER
            # For a member, the gate refuses this, and says how to compare the files by hand.
            yield self._share(title, symptoms, cost, *edit, Reload(self.node))

    def _restart(
        self, running: RunningMap, edit: tuple[Install, ...], symptoms: tuple[CuredSymptom, ...]
    ) -> Procedure:
        """Returns the restart of a node that is alone. If it serves clients, there must be a sign that it is
        alone because of its own settings: after a restart, it waits for the other nodes."""
        title = f"correct {CONF} and restart the cluster" if edit else "restart the cluster"
        stop = WhileStopped((self.node,), self.cluster.units, edit)
        share = self._share(title, symptoms, Disruption.FAILOVER, stop)
        others = listed(self.cluster.peers)
        if running.is_package_sample:
            share = share._replace(
                title=f"{share.title}, where corosync still runs with the package's sample file"
            )
        related = self.context.related
        is_cause = any(map(_binds_to_loopback, related)) or _rejections(related)
        if self._uses_sbd:
            why = f"SBD could reset {self.node} while it waits for {others}"
        elif self._serves and not is_cause:
            why = (
                f"its services would be down until {others} is back, and nothing shows that it runs"
            )
        else:
            return share
        return share._replace(why=why, rollouts=())

    def _share(
        self, title: str, cures: tuple[CuredSymptom, ...], cost: Disruption, *actions: Action
    ) -> Procedure:
        rollout = Rollout((self.node,), actions, cost, tuple(sorted(self.cluster.peers)))
        return Procedure(f"{title} on {self.node}", cures, "", (), Urgency.FIRST, (rollout,))

    @property
    def _is_quorate(self) -> bool:
        state = self.facts.get(QuorumState)
        return isinstance(state, QuorumState) and state.quorate

    @property
    def _serves(self) -> bool:
        state = self.facts.get(ClusterState)
        return self._is_quorate or (
            isinstance(state, ClusterState) and any(resource.nodes for resource in state.resources)
        )

    @property
    def _runs_pacemaker(self) -> bool:
        stack = self.facts.get(Stack)
        return isinstance(stack, Stack) and stack.pacemaker is not None

    @property
    def _uses_sbd(self) -> bool:
        stack, services = self.facts.get(Stack), self.facts.get(Services)
        unit = None if isinstance(services, Unknown) else services.get("sbd")
        return (isinstance(stack, Stack) and stack.sbd is not None) or bool(unit and unit.enabled)


def _started_units(repair: Repair) -> tuple[str, ...]:
    commands = (step.do for step in repair.steps if isinstance(step, Run))
    return tuple(command[-1] for command in commands if command[:2] == ("systemctl", "start"))


def _is_fault(reported: Reported) -> bool:
    """Returns whether a finding in the file is more than an improvement, which can wait for ssh."""
    rule = rule_of(reported.code)
    return not reported.follows_from and (
        reported.severity is Severity.ERROR
        or bool(rule and rule.causes & _BREAKS_CLUSTER)
        or bool(rule and rule.finds & Condition.BAD_BINDNETADDR)
    )


def _has_certain_fix(reported: Reported) -> bool:
    fix = reported.finding.fix
    if fix is None or not fix.edits or fix.applicability not in _CERTAIN:
        return False
    return all(edit.span.source is reported.finding.at.source for edit in fix.edits)


def _binds_to_loopback(reported: Reported) -> bool:
    # A bindnetaddr that the nodelist overrides is not an error.
    is_in_use = reported.code == _FOREIGN_BINDNETADDR and reported.severity is Severity.ERROR
    return is_in_use or reported.code == _ON_LOOPBACK


def _rejections(findings: Sequence[Reported]) -> tuple[Reported, ...]:
    """Returns the findings that packets of another node arrive now, but corosync cannot use them."""
    return tuple(
        reported
        for reported in findings
        if causal_role(reported).shows & Condition.PACKETS_REJECTED
        and when_of(reported) is When.NOW
    )
