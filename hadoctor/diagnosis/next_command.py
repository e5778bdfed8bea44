"""Chooses the one step with which a report ends. `repair/next_steps.py` does so after `--fix`.

On live nodes, that is `diagnose --fix`, if it may have something to offer. During a planned standby, it is
`plan --stop`. Otherwise a person gets the fix of the first cause, and never a rule's page. A program gets a
command that shows more, or that checks a manual correction. A command that is only safe under a condition
stays in the advice that states the condition."""

from __future__ import annotations

from collections.abc import Sequence
from enum import Enum
from typing import NamedTuple

from hadoctor.collect.snapshots import Snapshots
from hadoctor.command import commands_in, in_order, instruction, sh
from hadoctor.condition import Condition
from hadoctor.defect import AwaitsRecovery, KeptFromRunning
from hadoctor.diagnosis.advice import fencing_after_fix, nodes_to_confirm, without_confirmation
from hadoctor.diagnosis.coverage import unexamined_nodes
from hadoctor.diagnosis.cures import (
    Cure,
    correction_of,
    cure_of,
    cure_with_steps,
    is_corrected,
    likely_suspects,
    needs_no_cleanup,
)
from hadoctor.diagnosis.graph import LOGGED, causal_role, prevents_fencing
from hadoctor.diagnosis.hints.origins import is_deliberate
from hadoctor.diagnosis.member_view import best_member_view, pacemaker_name
from hadoctor.diagnosis.proxmox import is_local_pmxcfs_fault, is_standalone
from hadoctor.diagnosis.recent_incidents import bundle_paths
from hadoctor.diagnosis.run import Diagnosis, KnownRemedy, source_arguments
from hadoctor.diagnosis.services import ServiceState, service_overview
from hadoctor.diagnosis.troubled_resources import is_resource_trouble
from hadoctor.diagnosis.urgency import count_urgent, is_current_problem, may_be_deliberate
from hadoctor.diagnosis.without_ssh import peers_without_pacemaker
from hadoctor.engine import Cause
from hadoctor.facts import Missing
from hadoctor.facts.breaches.breach import Breach
from hadoctor.facts.logs.incidents import Trigger
from hadoctor.facts.node.action_failures import FailedOn, headline_of
from hadoctor.facts.node.cluster import is_real_name
from hadoctor.facts.node.fencing import FENCE_TEST
from hadoctor.facts.node.processes import Stack
from hadoctor.facts.unreachable import ConnectionFailure
from hadoctor.finding import Reported
from hadoctor.phrase import FIX_COMMAND, listed
from hadoctor.thing import ThingKind

_UNITS = {Condition.COROSYNC_DOWN: "corosync", Condition.PACEMAKER_DOWN: "pacemaker"}
"""The unit whose log says why each condition has come about."""
_TO_SEE_STEPS = "to see the steps"
_ASK_A_MEMBER = Cure(
    instruction(
        "run this on a member of its cluster",
        FIX_COMMAND,
        condition="if this node was reinstalled",
    )
)
_OUTPUTS_TO_PASTE = (
    sh("crm_mon -1 -r"),
    sh("corosync-quorumtool -s"),
    sh("corosync-cfgtool -s"),
    sh("journalctl -u corosync -u pacemaker -n 200"),
)


class Prerequisite(Enum):
    """What must be true before a person runs the next command. The value is its text in the label."""

    CORRECTION = "after the correction"
    PLANNED_WORK = "if the standby is for planned work"


class NextCommand(NamedTuple):
    command: str
    node: str = ""
    """The node on which to run it, if that is not where hadoctor runs."""
    purpose: str = ""
    """What it is for, if that is not to find or repair the cause."""
    is_repair: bool = False
    """Whether it is the run of `diagnose --fix` that follows a correction by hand."""
    prerequisite: Prerequisite | None = None

    @property
    def has_condition(self) -> bool:
        return self.prerequisite is not None

    @property
    def label(self) -> str:
        place = self.node and f"on {self.node}"
        when = self.prerequisite.value if self.prerequisite else ""
        return ", ".join(filter(None, ("next", place, self.purpose, when)))


def page_of(code: str) -> NextCommand:
    return NextCommand(sh("hadoctor rule {}", code))


def next_command(
    diagnosis: Diagnosis,
    *,
    after_fix: bool = False,
    ssh_denied: bool = False,
    is_stuck: bool = False,
) -> NextCommand | None:
    """Returns the command for a program to run next, or None if there is no warning or error.

    `after_fix` says that `--fix` has just left these findings, `ssh_denied` that it could not log in to the
    other nodes, and `is_stuck` that it has repaired nothing."""
    if not diagnosis.report.causes:
        return None
    suspects = [cause.finding for cause in diagnosis.report.causes if cause.is_suspect]
    step = _leading_command(diagnosis, suspects, after_fix=after_fix, ssh_denied=ssh_denied)
    if step and step.prerequisite is Prerequisite.CORRECTION:
        # A program corrects nothing, so it would come back to this run.
        is_this_run = step.command == _diagnose_again(diagnosis)
        step = None if is_stuck or (is_this_run and not after_fix) else step
    return step or _command_that_shows_more(
        diagnosis._replace(remedies=()) if is_stuck else diagnosis
    )


def _diagnose_again(diagnosis: Diagnosis) -> str:
    return sh("hadoctor diagnose {}", diagnosis.node_options)


def step_for_a_person(
    diagnosis: Diagnosis, *, after_fix: bool = False, ssh_denied: bool = False
) -> NextCommand | Cure | None:
    """Returns what `next_command` does, unless the first cause has a fix that must come before it."""
    if not diagnosis.report.causes:
        return _ASK_A_MEMBER if is_standalone(diagnosis.facts) else None
    if _lacks_root(diagnosis):
        return NextCommand(sh("sudo hadoctor diagnose"), purpose="to check the whole node")
    root = diagnosis.report.causes[0].finding
    suspects = likely_suspects(diagnosis)
    step = _leading_command(diagnosis, suspects, after_fix=after_fix, ssh_denied=ssh_denied)
    # One node does not know enough for steps on all of them, and `--fix` may do them itself.
    has_more_to_offer = diagnosis.snapshots.is_local_only or diagnosis.is_repairable([root], ())
    if not (step and has_more_to_offer) and (cure := cure_with_steps(diagnosis.report.causes[0])):
        return cure
    if step and step.prerequisite is Prerequisite.CORRECTION:
        cure = cure_of(root, diagnosis, with_cleanup=not step.is_repair)
        if cure is None and is_corrected(root):
            return step._replace(prerequisite=None)
        then = step.command if step.is_repair else ""
        if then and needs_no_cleanup(root):
            then = _diagnose_again(diagnosis)
        elif cure and any(command.startswith(FIX_COMMAND) for command in commands_in(cure.advice)):
            then = ""
        return cure._replace(then=then) if cure else step
    if step and step.node not in _nodes_that_may_be_off(diagnosis):
        return step
    is_symptom_of_incident = (
        diagnosis.report.causes[0].incident and causal_role(root).is_peer_symptom
    )
    # The fix of such a symptom is to read a log, and a bundle has that log.
    has_log = is_symptom_of_incident and bundle_paths(diagnosis.snapshots)
    if has_log and (history := _history_of_incident(diagnosis)):
        return history
    safe = cure_of(without_confirmation(diagnosis.report.causes[0]).finding, diagnosis)
    if safe and (warning := fencing_after_fix(diagnosis.report.causes[0])):
        return safe._replace(advice=in_order(safe.advice, warning))
    cure = cure_of(root, diagnosis)
    ways = root.finding.fix.alternatives if root.finding.fix else ()
    if cure and ways[1:] and cure.advice.startswith(ways[0]) and not after_fix:
        # The report has just listed the others. The dangerous way out of a failed fencing comes last.
        is_blocked = nodes_to_confirm(diagnosis.report.causes[0])
        return cure._replace(advice=ways[-1 if is_blocked else 0])
    more = _test_of_breach(diagnosis) or _steps_of_remedy(diagnosis)
    return cure or step or more or correction_of(root)


def _lacks_root(diagnosis: Diagnosis) -> bool:
    """Returns whether parts of this node could not be checked, because the user is not root."""
    reasons = (gap.why.kind for gap in diagnosis.report.unseen)
    is_live = diagnosis.snapshots.live and diagnosis.snapshots.is_local_only
    return bool(is_live) and Missing.NO_PERMISSION in reasons


def _nodes_that_may_be_off(diagnosis: Diagnosis) -> set[str]:
    """Returns the nodes that do not answer ssh. One that the cluster still sees only filters it."""
    view = best_member_view(diagnosis.snapshots)
    silent = (
        host for host in diagnosis.snapshots.unreachable if host.kind is ConnectionFailure.OFF
    )
    return {host.name for host in silent} - set(view.state.online_names if view else ())


def search_for_cause(diagnosis: Diagnosis, *, has_ssh: bool) -> NextCommand | None:
    """Returns a command that shows more about the first cause, for a person whose repair has failed."""
    cause = diagnosis.report.causes[0]
    may_leave = has_ssh or not causal_role(cause.finding).is_peer_symptom
    search = _search_for_cause(cause, diagnosis) if may_leave else None
    return search or _history_of_incident(diagnosis) or _test_of_breach(diagnosis)


def _leading_command(
    diagnosis: Diagnosis, suspects: Sequence[Reported], *, after_fix: bool, ssh_denied: bool
) -> NextCommand | None:
    """Returns the command that repairs the first cause, or without which its real cause stays unknown."""
    causes, snapshots = diagnosis.report.causes, diagnosis.snapshots
    root = causes[0].finding
    if snapshots.pasted:
        return _diagnosis_on_node(diagnosis) if wanted_outputs(diagnosis) else None
    if isinstance(root.finding.data, Breach) and root.finding.data.command == FENCE_TEST:
        # --fix does not ask the devices, and so would find nothing.
        test = sh("hadoctor diagnose --probe-fencing {}", diagnosis.node_options)
        return NextCommand(
            test if _is_live(diagnosis) else FENCE_TEST, prerequisite=Prerequisite.CORRECTION
        )
    is_down = causal_role(root).shows & Condition.COROSYNC_DOWN
    if is_down and _is_live(diagnosis) and _is_start_rejected(diagnosis):
        start = sh("hadoctor diagnose --fix {}", diagnosis.node_options)
        return NextCommand(start, prerequisite=Prerequisite.CORRECTION, is_repair=True)
    if step := _with_all_nodes_named(diagnosis):
        return step
    if step := _step_for_faulty_resource(
        diagnosis, suspects, after_fix=after_fix, ssh_denied=ssh_denied
    ):
        return step
    standby = _planned_standby(diagnosis) if _is_live(diagnosis) else []
    if not (after_fix or standby) and _may_be_repaired(diagnosis):
        if beyond := _repair_beyond_this_node(causes[0], diagnosis):
            return beyond
        repair = sh("hadoctor diagnose --fix {}", diagnosis.node_options)
        return NextCommand(repair, purpose=_TO_SEE_STEPS if _has_only_steps(diagnosis) else "")
    if after_fix and snapshots.is_local_only and (idle := peers_without_pacemaker(diagnosis.facts)):
        return NextCommand(FIX_COMMAND, listed(idle))
    if after_fix and (
        beyond := _repair_beyond_this_node(
            causes[0], diagnosis, after_fix=True, ssh_denied=ssh_denied
        )
    ):
        return beyond
    if standby:
        return _stop_question(standby, diagnosis)
    return None if nodes_to_confirm(causes[0]) else _search_for_cause(causes[0], diagnosis)


def _command_that_shows_more(diagnosis: Diagnosis) -> NextCommand:
    cause = diagnosis.report.causes[0]
    root = cause.finding
    if diagnosis.snapshots.pasted or (_is_live(diagnosis) and _planned_standby(diagnosis)):
        return page_of(root.code)
    # While fencing fails, `why` has the same answer for every service, and the report has given it.
    if not nodes_to_confirm(cause) and (
        more := _why_command(diagnosis)
        or _history_of_incident(diagnosis)
        or _test_of_breach(diagnosis)
    ):
        return more
    return _steps_of_remedy(diagnosis) or page_of(root.code)


def _steps_of_remedy(diagnosis: Diagnosis) -> NextCommand | None:
    root = diagnosis.report.causes[0].finding
    if not any(remedy.cures_any([root]) for remedy in diagnosis.remedies):
        return None
    steps = sh("hadoctor diagnose --fix --select {}", root.code)
    return NextCommand(steps, _other_host(root, diagnosis), _TO_SEE_STEPS)


def _other_host(root: Reported, diagnosis: Diagnosis) -> str:
    is_here = diagnosis.snapshots.local_member_name in root.on
    return "" if is_here else next(iter(_hosts(root)), "")


def _is_start_rejected(diagnosis: Diagnosis) -> bool:
    """Returns whether `corosync -t` has named a line on each node, so that no log can add to it."""
    stacks = [member.facts.get(Stack) for member in diagnosis.snapshots.members]
    return all(isinstance(stack, Stack) and stack.conf_error for stack in stacks)


def _with_all_nodes_named(diagnosis: Diagnosis) -> NextCommand | None:
    """Returns the command that reaches the members which this one has missed, unless a service is down."""
    missed = [host for host in diagnosis.snapshots.unreachable if host.all_named]
    if (
        not missed
        or (overview := service_overview(diagnosis.snapshots)).outages
        or overview.is_stack_down
    ):
        return None
    purpose = f"with your SSH name for {listed(host.name for host in missed)} as HOST"
    return NextCommand(sh("hadoctor diagnose --on {}", missed[0].all_named), purpose=purpose)


def _step_for_faulty_resource(
    diagnosis: Diagnosis, suspects: Sequence[Reported], *, after_fix: bool, ssh_denied: bool
) -> NextCommand | None:
    """Returns the next step if the first cause is a fault of a resource that only a person can correct."""
    root, remedies = diagnosis.report.causes[0].finding, _urgent_remedies(diagnosis)
    knows_remedies = after_fix or diagnosis.has_looked_for_remedies
    if not (_is_live(diagnosis) and knows_remedies and is_resource_trouble(root)):
        return None
    if isinstance(root.finding.data, KeptFromRunning) or not root.finding.fix:
        return None
    has_cure = any(remedy.cures_any([root]) and not remedy.is_cleanup for remedy in remedies)
    if has_cure and not after_fix:
        return None
    if node := _unexamined_node_with_log(root, diagnosis):
        return NextCommand(sh("hadoctor diagnose"), node, "which has the service's log")
    options = diagnosis.node_options
    repairable = (item.code for item in suspects if diagnosis.is_repairable([item], ()))
    if not after_fix and (code := next(repairable, "")):
        # Without --select, a repair of the configuration waits until the current problem is gone.
        return NextCommand(sh("hadoctor diagnose --fix {}", (*options, "--select", code)))
    has_offer = any(remedy.is_automatic for remedy in remedies) or _is_in_maintenance(diagnosis)
    if has_offer and not after_fix:
        repair = sh("hadoctor diagnose --fix {}", options)
        needs_correction = not isinstance(root.finding.data, AwaitsRecovery)
        prerequisite = Prerequisite.CORRECTION if needs_correction else None
        return NextCommand(repair, prerequisite=prerequisite, is_repair=True)
    if not (options or ssh_denied) and causal_role(root).is_peer_symptom:
        options = ("--all",)
    return NextCommand(sh("hadoctor diagnose {}", options), prerequisite=Prerequisite.CORRECTION)


def _is_in_maintenance(diagnosis: Diagnosis) -> bool:
    """Returns whether a cause is maintenance.

    `--fix` offers to end it, although it is not among the remedies: a colleague may have set it."""
    roots = (cause.finding.finding for cause in diagnosis.report.causes)
    return any(intent.unwatched for root in roots for intent in root.intents)


def _unexamined_node_with_log(root: Reported, diagnosis: Diagnosis) -> str:
    """Returns a running node on which a resource is faulty, if none of those was examined."""
    view, data = best_member_view(diagnosis.snapshots), root.finding.data
    if view is None:
        return ""
    named = [thing.name for thing in root.finding.about if thing.kind is ThingKind.NODE]
    faulty = data.nodes if isinstance(data, FailedOn) else named
    if any(pacemaker_name(member, view.state) in faulty for member in diagnosis.snapshots.members):
        return ""
    running = (node.name for node in view.state.nodes if node.online and node.type == "member")
    return next((name for name in running if name in faulty), "")


def _urgent_remedies(diagnosis: Diagnosis) -> list[KnownRemedy]:
    """Returns the remedies for the current problems."""
    causes = diagnosis.report.causes
    urgent = causes[: count_urgent([cause.findings for cause in causes])]
    findings = [reported for cause in urgent for reported in cause.findings]
    return [remedy for remedy in diagnosis.remedies if remedy.cures_any(findings)]


def _repair_beyond_this_node(
    cause: Cause, diagnosis: Diagnosis, *, after_fix: bool = False, ssh_denied: bool = False
) -> NextCommand | None:
    """Returns how to repair a fault that may be on an unexamined node, without an ssh login of root."""
    if not diagnosis.snapshots.is_local_only or nodes_to_confirm(cause):
        return None
    role = causal_role(cause.finding)
    here = diagnosis.snapshots.members[0].name
    named = (thing.name for thing in cause.finding.finding.about if thing.kind is ThingKind.NODE)
    peer = next((name for name in named if name != here and is_real_name(name)), "")
    if role.shows & Condition.QDEVICE_LOST and peer and (after_fix or diagnosis.sudo_user):
        return NextCommand(FIX_COMMAND, peer)
    if not role.is_peer_symptom:
        return None
    if not after_fix and diagnosis.is_repairable([cause.finding], ()):
        return None
    if diagnosis.sudo_user:
        return repair_without_sudo(diagnosis)
    if ssh_denied:
        peer = peer or _only_peer(diagnosis)
        return NextCommand(FIX_COMMAND, peer, "" if peer else "on the other nodes")
    return None


def _only_peer(diagnosis: Diagnosis) -> str:
    others = [node.name for node in unexamined_nodes(diagnosis.snapshots, with_idle=True)]
    return others[0] if len(others) == 1 else ""


def repair_without_sudo(diagnosis: Diagnosis) -> NextCommand:
    # The peer may be down. This node is up, and leads to all others.
    login = f"{diagnosis.sudo_user}@{diagnosis.snapshots.members[0].name}"
    return NextCommand(
        sh("hadoctor diagnose --fix --on {}", login),
        purpose="without sudo, so that your SSH key is used",
    )


def needs_sudo(step: NextCommand, diagnosis: Diagnosis) -> bool:
    """Returns whether somebody who has started hadoctor with sudo must do so for this step too."""
    return not (diagnosis.sudo_user and step == repair_without_sudo(diagnosis))


def wanted_outputs(diagnosis: Diagnosis) -> tuple[str, ...]:
    """Returns the commands to ask for without access to a node, if pasted text shows only a symptom."""
    if not diagnosis.report.causes:
        return ()
    cause = diagnosis.report.causes[0]
    role, data = causal_role(cause.finding), cause.finding.finding.data
    trigger = cause.incident.trigger if cause.incident else None
    if trigger is Trigger.SHUT_DOWN or (isinstance(data, KeptFromRunning) and data.explained):
        return ()
    headlines = map(headline_of, data.actions if isinstance(data, FailedOn) else ())
    if any(headline and headline.is_specific and headline.meaning for headline in headlines):
        return ()
    # A log says what has failed, but only the node shows what is behind that, and whether it still fails.
    is_symptom = role.evidence == LOGGED or (role.shows and not role.causes)
    return _OUTPUTS_TO_PASTE if is_symptom or role.shows & Condition.FENCE_DEVICE_FAILED else ()


def _diagnosis_on_node(diagnosis: Diagnosis) -> NextCommand:
    root, view = diagnosis.report.causes[0].finding, best_member_view(diagnosis.snapshots)
    about = [thing.name for thing in root.finding.about if thing.kind is ThingKind.NODE]
    failed = root.finding.data.nodes if isinstance(root.finding.data, FailedOn) else ()
    names = [*about, *failed, *root.on, *(member.name for member in diagnosis.snapshots.members)]
    role = causal_role(root)
    if (role.shows | role.causes) & Condition.FENCING_BROKEN:
        # The fencer runs on the surviving nodes, not on its target.
        names = [view.state.dc] if view else [name for name in names if name not in about]
    elif view and role.shows & Condition.RESOURCE_DOWN and not (about or failed):
        online = sorted(view.state.online_names)
        names = [*(name for name in names if name in online), *online]
    elif role.shows & (Condition.NODE_ABSENT | Condition.NO_QUORUM | Condition.NODE_UNCLEAN):
        # The missing node may be off. One that has printed a part of the text runs.
        authors = [member.name for member in diagnosis.snapshots.members]
        running = [*authors, *sorted(view.state.online_names if view else ())]
        names = [*(name for name in names if name in running), *running]
    node = next(filter(is_real_name, names), "")
    return NextCommand(sh("hadoctor diagnose"), node, "" if node else "on a node")


def _is_live(diagnosis: Diagnosis) -> bool:
    return diagnosis.snapshots.is_local_only or bool(diagnosis.snapshots.ssh_results)


def _planned_standby(diagnosis: Diagnosis) -> list[str]:
    """Returns the nodes that somebody has put on standby, if that is the only current problem and no service
    is down."""
    roots = [
        cause.finding for cause in diagnosis.report.causes if is_current_problem(cause.findings)
    ]
    if not roots or not all(map(_is_chosen_standby, roots)):
        return []
    overview = service_overview(diagnosis.snapshots)
    if overview.outages or overview.why_unknown or overview.is_stack_down:
        return []
    things = (thing for root in roots for thing in root.finding.about)
    return sorted({thing.name for thing in things if thing.kind is ThingKind.NODE})


def _is_chosen_standby(root: Reported) -> bool:
    """Returns whether somebody has set a standby.

    The same condition covers a standby after a failure, which has no intent, and maintenance."""
    is_chosen = any(not intent.unwatched for intent in root.finding.intents)
    return is_chosen and Condition.STANDBY in causal_role(root).shows


def _stop_question(nodes: Sequence[str], diagnosis: Diagnosis) -> NextCommand | None:
    """Returns `plan --stop` for these nodes, unless all are remote or guest nodes, which it refuses."""
    view = best_member_view(diagnosis.snapshots)
    members = {node.name for node in view.state.nodes if node.type == "member"} if view else set()
    if stops := [f"--stop={node}" for node in nodes if node in members]:
        return NextCommand(
            sh("hadoctor plan {} {}", stops, diagnosis.node_options or ["--all"]),
            prerequisite=Prerequisite.PLANNED_WORK,
        )
    return None


def _may_be_repaired(diagnosis: Diagnosis) -> bool:
    causes = diagnosis.report.causes
    current = [cause for cause in causes if is_current_problem(cause.findings)]
    if current and not any(map(nodes_to_confirm, current)):
        has_offer = _urgent_remedies(diagnosis) or _may_find_more_remedies(current, diagnosis)
        return _is_live(diagnosis) and bool(has_offer)
    findings = [reported for cause in current or causes for reported in cause.findings]
    return any(remedy.is_automatic and remedy.cures_any(findings) for remedy in diagnosis.remedies)


def _has_only_steps(diagnosis: Diagnosis) -> bool:
    """Returns whether `--fix` will change nothing, and only print steps for the current problems."""
    causes = diagnosis.report.causes
    current = [cause for cause in causes if is_current_problem(cause.findings)]
    if not current or _may_find_more_remedies(current, diagnosis):
        return False
    return not any(remedy.is_automatic or remedy.is_cleanup for remedy in diagnosis.remedies)


def _may_find_more_remedies(current: Sequence[Cause], diagnosis: Diagnosis) -> bool:
    """Returns whether `--fix` sees more than this diagnosis. It also plans for deliberate states, and asks
    the other nodes about a fault of the cluster."""
    roots = [cause.finding for cause in current]
    if is_local_pmxcfs_fault(current[0]):
        return False
    if not diagnosis.has_looked_for_remedies or all(map(may_be_deliberate, roots)):
        return True
    return diagnosis.snapshots.is_local_only and not all(map(is_resource_trouble, roots))


def _hosts(root: Reported) -> Sequence[str]:
    """Returns the nodes on which to follow up a finding. A failed fencing names its target, but only the
    other nodes can do something about it."""
    return () if prevents_fencing(root, causal_role(root)) else root.on


def _search_for_cause(cause: Cause, diagnosis: Diagnosis) -> NextCommand | None:
    """Returns where to look if a finding is only a symptom."""
    snapshots, root = diagnosis.snapshots, cause.finding
    role = causal_role(root)
    if snapshots.is_local_only and role.is_peer_symptom:
        return NextCommand(sh("hadoctor diagnose --all"))
    unexamined = {*snapshots.absent, *(host.name for host in snapshots.unreachable)}
    if node := next((name for name in _hosts(root) if name in unexamined), ""):
        return NextCommand(sh("hadoctor diagnose"), node)
    if role.is_peer_symptom and snapshots.unreachable:
        return NextCommand(sh("hadoctor diagnose"), snapshots.unreachable[0].name)
    for condition, unit in _UNITS.items():
        if role.shows & condition and not (role.causes or cause.incident or is_deliberate(cause)):
            return NextCommand(sh("journalctl -u {} -n 50", unit), _other_host(root, diagnosis))
    return None


def _sources(snapshots: Snapshots) -> tuple[str, ...]:
    return source_arguments(snapshots) or (() if snapshots.is_local_only else ("--all",))


def _why_command(diagnosis: Diagnosis) -> NextCommand | None:
    """Returns `why` for a service that is down. A person gets its answer in the report instead."""
    snapshots = diagnosis.snapshots
    named = {
        thing.name
        for reported in diagnosis.report.findings
        for thing in reported.finding.about
        if thing.kind is ThingKind.RESOURCE
    }
    for service in service_overview(snapshots).outages:
        # `why` makes no request, and so would only say where such a service runs.
        is_refusing = service.state is ServiceState.REFUSING
        if named.intersection((service.name, *service.parents)) and not is_refusing:
            return NextCommand(sh("hadoctor why {}", [service.name, *_sources(snapshots)]))
    return None


def _history_of_incident(diagnosis: Diagnosis) -> NextCommand | None:
    cause, snapshots = diagnosis.report.causes[0], diagnosis.snapshots
    if cause.incident and not cause.incident.is_orderly:
        if snapshots.live:
            return NextCommand(sh("hadoctor history {}", _sources(snapshots)))
        if paths := bundle_paths(snapshots):
            return NextCommand(sh("hadoctor history -- {}", paths))
    return None


def _test_of_breach(diagnosis: Diagnosis) -> NextCommand | None:
    """Returns the command that shows what is wrong, if no rule knows its cause."""
    root = diagnosis.report.causes[0].finding
    if not isinstance(root.finding.data, Breach):
        return None
    return NextCommand(root.finding.data.command, _other_host(root, diagnosis))
