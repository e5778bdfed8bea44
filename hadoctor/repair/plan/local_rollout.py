"""Plans a local rollout: one node's part of a change of the cluster, if the others cannot be reached.

The user then runs the same command on each of the other nodes.

A node that is alone takes the multicast address or port of the others only if it has no quorum and runs
nothing.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence

from hadoctor.command import instruction
from hadoctor.diagnosis.graph import causal_role
from hadoctor.diagnosis.urgency import when_of
from hadoctor.diagnosis.without_ssh import peers_without_pacemaker
from hadoctor.facts import Facts
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.finding import Reported
from hadoctor.model.corosync import Corosync
from hadoctor.model.reload import Requires
from hadoctor.phrase import FIX_COMMAND, listed
from hadoctor.repair.choose.correction import is_drift
from hadoctor.repair.choose.lost_peers import intended_cluster
from hadoctor.repair.choose.wanted import Wanted, corrected
from hadoctor.repair.observe.cluster_context import ClusterContext
from hadoctor.repair.observe.conf_checks import TWO_NODE, may_differ, why_rejected
from hadoctor.repair.observe.hosts import LiveHost, Observed, is_editable, names_of, observe_alone
from hadoctor.repair.plan.activation import converge, installs, need_for_key
from hadoctor.repair.plan.cluster import (
    DEAD_ADDRESS,
    RUNS_SAMPLE,
    STALE_BINDING_CODES,
    is_bound_wrongly,
    separates,
)
from hadoctor.repair.plan.context import Context, symptoms_of
from hadoctor.repair.plan.node_plan import Plan
from hadoctor.repair.plan.node_steps import steps_on_each_node
from hadoctor.repair.plan.planners.hosts_file import codes_cured_in_hosts_file
from hadoctor.repair.work.actions import (
    CONF,
    COROSYNC,
    PACEMAKER,
    Action,
    Execute,
    Rollout,
    Start,
    TextEdit,
)
from hadoctor.repair.work.procedure import Procedure, Urgency, without_prompt
from hadoctor.repair.work.refusal import WITH_SSH, Unmet
from hadoctor.repair.work.step import CuredSymptom, Disruption, Harm, Repair, Run
from hadoctor.repair.work.step_events import started_units, starts_corosync
from hadoctor.rule import Condition, When
from hadoctor.util.masks import Masks


def with_local_rollouts(
    plan: Plan,
    host: LiveHost,
    context: Context,
    selected: Collection[str] = (),
    down: Collection[str] = (),
) -> Plan:
    """Adds a node's local rollouts to its plan, in place of other work for the same findings. The
    `findings` of the context are those that may be repaired, and `related` are all. `down` has the
    services that no client can use now."""
    observed = observe_alone(host, intended_cluster(host.facts))
    if observed.cluster.proxmox or not (observed.cluster.local and observed.unreached):
        return plan
    cured_on_host = codes_cured_in_hosts_file(plan.repairs)
    findings = tuple(item for item in context.findings if item.code not in cured_on_host)
    context = context._replace(findings=findings)
    codes = {*selected, *(item.code for item in findings)} - cured_on_host
    procedures = list(_local_conf_change(observed, context, codes, down))
    if any(starts_corosync(rollout) for procedure in procedures for rollout in procedure.rollouts):
        # The restart also starts Pacemaker.
        others = (repair for repair in plan.repairs if PACEMAKER not in started_units(repair))
        plan = plan._replace(repairs=tuple(others))
    if not host.uses_sbd:
        procedures += _local_starts(observed, plan)
    cured = {
        symptom.key for procedure in procedures if procedure.rollouts for symptom in procedure.cures
    }

    def stays(item: Repair | Procedure) -> bool:
        return not (item.cures and all(symptom.key in cured for symptom in item.cures))

    return plan._replace(
        repairs=tuple(filter(stays, plan.repairs)),
        procedures=(*procedures, *filter(stays, plan.procedures)),
    )


def absent_nodes(facts: Facts) -> tuple[str, ...]:
    """Returns the other nodes that are not known to be in one cluster with this one."""
    cluster = ClusterContext.derived(facts)
    return (
        peers_without_pacemaker(facts)
        if cluster.all_are_members
        else cluster.missing or cluster.peers
    )


def _local_conf_change(
    observed: Observed, context: Context, selected: Collection[str], down: Collection[str]
) -> Iterator[Procedure]:
    """Yields the rollout that corrects corosync.conf, makes the running corosync use it, or both."""
    (host,) = observed.hosts
    if not (is_editable(host, context.world) and (host.is_down or host.running.keys)):
        return
    wanted = corrected([host], context.findings, selected)
    if (
        wanted is None
        and isinstance(host.conf, Corosync)
        and not why_rejected(host.conf.source.data, host.release)
    ):
        wanted = Wanted(host.conf)
    if wanted is None:
        return
    need, cures = _need(observed, wanted, context.findings)
    actions = converge(observed, {host.name: need}, installs(observed, _masked(wanted)))
    is_restart = need > Requires.RELOAD
    if not actions or (
        is_restart and any(separates(item) for item in context.related if item not in cures)
    ):
        return
    has_new_key = any(_rejections(cures))
    verb = (
        "restart the cluster" if is_restart else f"reload {'the new key' if has_new_key else CONF}"
    )
    title = " and ".join(
        text for text, applies in ((f"correct {CONF}", wanted.edits), (verb, need)) if applies
    )
    # A node that gains members may start or move resources.
    moves = is_restart or (need and (has_new_key or not host.quorate))
    procedure = _local_procedure(
        observed,
        title,
        symptoms_of(cures),
        Disruption.FAILOVER if moves else Disruption.RELOAD,
        *actions,
    )
    if is_restart and host.running.is_package_sample:
        procedure = procedure._replace(title=procedure.title + RUNS_SAMPLE)
    if is_restart and host.uses_sbd:
        procedure = _refused_for_sbd(procedure, observed, actions)
    elif is_restart:
        procedure = procedure._replace(
            doubts=tuple(_doubts_about_restart(observed, context.related, down))
        )
    yield procedure._replace(evidence=wanted.evidence)


def _masked(wanted: Wanted) -> Wanted:
    """The record of a rollout must have no secret. Over ssh, the nodes have masked their files already."""
    mask = Masks(()).text
    edits = {}
    for name, edit in wanted.edits.items():
        edits[name] = TextEdit(edit.before and mask(edit.before), mask(edit.after))
    return wanted._replace(edits=edits)


def _need(
    observed: Observed, wanted: Wanted, findings: Sequence[Reported]
) -> tuple[Requires, tuple[Reported, ...]]:
    """Returns as much of the activation as one node can do, and the findings that are gone after it."""
    (host,) = observed.hosts
    outdated = [item for item in findings if is_drift(item)]
    if not observed.members:
        outdated += (item for item in findings if item.code in STALE_BINDING_CODES)
    drift = (host.drift(wanted.conf) or ()) if wanted.edits or outdated else ()
    cures, can_reload = (*wanted.cures, *outdated), all(map(may_differ, drift))
    if host.is_down or (observed.members and wanted.edits):
        # A reload would also activate the files of the other members.
        return Requires.NOTHING, wanted.cures if drift else cures
    if observed.members:
        # The gate refuses this, and says how to compare the files by hand.
        return Requires.RELOAD if drift and can_reload else Requires.NOTHING, cures
    rejections = _rejections(findings) if host.has_newer_key else ()
    two_node = [setting.written for setting in drift if setting.key == TWO_NODE]
    # Unlike a start, a reload that turns two_node on may not wait for the other node.
    if (
        not can_reload
        or any(map(is_bound_wrongly, cures))
        or ("1" in two_node and not host.quorate)
    ):
        return Requires.FULL_STOP, (*cures, *rejections)
    if rejections:
        return need_for_key(wanted.conf), (*cures, *rejections)
    return Requires.RELOAD if two_node or (drift and wanted.edits) else Requires.NOTHING, cures


def _refused_for_sbd(
    procedure: Procedure, observed: Observed, actions: Sequence[Action]
) -> Procedure:
    others = listed(observed.unreached)
    why = f"SBD could reset {observed.hosts[0].name} while it waits for {others}"
    condition = (
        f"Do this manually, but only if the cluster is running on {others} with the settings that"
        " this file will have:"
    )
    lines = (*WITH_SSH, condition, *without_prompt(steps_on_each_node(observed.cluster, actions)))
    return procedure._replace(
        why=why, steps=lines, rollouts=(), unmet=(Unmet(why, lines, needs_ssh=True),)
    )


def _doubts_about_restart(
    observed: Observed, findings: Sequence[Reported], down: Collection[str]
) -> Iterator[Unmet]:
    """After a restart, a node waits for the others. So one that serves needs a sign that it is alone because
    of its own settings."""
    (host,), others = observed.hosts, listed(observed.unreached)
    # A dead address may concern only one of several links.
    is_on_loopback = any(is_bound_wrongly(item) and item.code != DEAD_ADDRESS for item in findings)
    if is_on_loopback or _rejections(findings) or not host.serves_despite(down):
        return
    is_seen = isinstance(host.facts.get(ClusterState), ClusterState)
    services = "its services" if is_seen else "any services that it runs"
    yield Unmet(
        f"{services} would be down until {others} is back, and it is not known whether {others} is running",
        (instruction(f"First run this on {others}", FIX_COMMAND),),
        risk=f"{host.name} will stop {services} until {others} is back, and {others} may not be running",
        harm=Harm.OUTAGE,
    )


def _local_starts(observed: Observed, plan: Plan) -> Iterator[Procedure]:
    """Yields the planned starts as rollouts, in which Pacemaker waits for the other nodes. With more than two
    nodes, a repair stays one: it need not wait for a stopped node if Pacemaker already runs on the others."""
    here, cluster = names_of(observed.hosts), observed.cluster
    for repair in plan.repairs:
        units = started_units(repair)
        # A rollout would lose the edits without which the start fails.
        if (
            COROSYNC in units
            and all(isinstance(step, Run) for step in repair.steps)
            and not cluster.peers[1:]
        ):
            yield _local_procedure(
                observed,
                f"start {listed(units)}",
                repair.cures,
                repair.disruption,
                Start(here, units),
            )
    for procedure in (item for item in plan.procedures if item.urgency is not Urgency.LATER):
        for rollout in procedure.rollouts:
            steps = rollout.actions[1:]  # The first action requires that the others run.
            own = [
                step._replace(nodes=here)
                for step in steps
                if isinstance(step, (Execute, Start)) and step.nodes == (cluster.local,)
            ]
            if not (own and len(own) == len(steps) and isinstance(last := own[-1], Start)):
                continue
            if COROSYNC in last.units or cluster.all_are_members:
                yield _local_procedure(
                    observed,
                    f"start {listed(last.units)}",
                    procedure.cures,
                    rollout.disruption,
                    *own,
                )


def _local_procedure(
    observed: Observed,
    title: str,
    cures: tuple[CuredSymptom, ...],
    cost: Disruption,
    *actions: Action,
) -> Procedure:
    rollout = Rollout(names_of(observed.hosts), actions, cost, observed.unreached)
    return Procedure(
        title=f"{title} on {rollout.nodes[0]}",
        cures=cures,
        why="",
        steps=(),
        urgency=Urgency.FIRST,
        rollouts=(rollout,),
    )


def _rejections(findings: Sequence[Reported]) -> tuple[Reported, ...]:
    """Returns the findings that packets of another node arrive now, but corosync cannot use them."""
    return tuple(
        reported
        for reported in findings
        if causal_role(reported).shows & Condition.PACKETS_REJECTED
        and when_of(reported) is When.NOW
    )
