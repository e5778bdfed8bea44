"""`hadoctor plan --stop NODE` examines the cluster, to say whether the node may be stopped."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from functools import reduce
from typing import TYPE_CHECKING

from hadoctor.cli.cluster_input import ClusterInput, cluster_of, most_reliable
from hadoctor.cli.exit import Exit, fail, say
from hadoctor.cli.options import Options
from hadoctor.cli.progress import showing_progress
from hadoctor.cli.settings import ConfigAndRules, load_config_and_rules
from hadoctor.cli.stop_commands import ALL_NODES, THIS_NODE
from hadoctor.command import sh
from hadoctor.diagnosis.examined_nodes import examined_nodes
from hadoctor.diagnosis.member_view import matching_node, pacemaker_name
from hadoctor.diagnosis.proxmox import has_proxmox
from hadoctor.engine.registry import select_rules
from hadoctor.engine.settings import Settings
from hadoctor.engine.withholding import values_of_cib, withheld_report, without_values
from hadoctor.facts import Facts, Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.replication import ReplicaReports
from hadoctor.facts.subject import SCOPES, Subject
from hadoctor.finding import Reported
from hadoctor.phrase import listed
from hadoctor.scheduler.plan import ForecastPart
from hadoctor.scheduler.plan.pacemaker.predict import TIMEOUT
from hadoctor.scheduler.simulate import SchedulerError
from hadoctor.scheduler.situation import has_status

if TYPE_CHECKING:
    from hadoctor.collect.snapshots import Snapshots
    from hadoctor.diagnosis.run import Diagnosis
    from hadoctor.diagnosis.stop import StopPlan


def answer_stop(
    names: Sequence[str],
    options: Options,
    against: Sequence[str],
    on: Sequence[str] | None,
    configurations: Sequence[Subject],
    loaded: ConfigAndRules | None = None,
) -> StopPlan:
    """Returns whether the named nodes may be stopped. `configurations` are the subjects of `against` if
    those are plain files. `loaded` has the settings. Ends the program if the cluster cannot be read."""
    from hadoctor.diagnosis.stop import ExaminedCluster, StopCommand
    from hadoctor.diagnosis.stop.plan import plan_stop
    from hadoctor.engine.site_rules import may_have_requests, options_for_same_requests

    loaded = loaded or load_config_and_rules(options)
    unloaded: list[str] = []
    for entry in loaded[1].unloadable_site_rules:
        (unloaded.append if may_have_requests(entry) else say)(f"{entry.path}: {entry.error}")
    diagnosis = None if configurations else _diagnose(options, on, against, loaded)
    if diagnosis and not unloaded:
        unloaded += diagnosis.skipped_requests
    cluster = (
        most_reliable(list(cluster_views(diagnosis.snapshots)))
        if diagnosis
        else cluster_of(reduce(Facts.merged, (subject.facts for subject in configurations)))
    )
    hint = "" if against or on is not None else "; use --all, --on NODE or --against FILE"
    members = diagnosis.snapshots.members if diagnosis and isinstance(cluster, Unknown) else ()
    if diagnosis and has_proxmox(member.facts for member in members):
        return withheld_report(
            _answer_for_proxmox(names, diagnosis.snapshots, on), diagnosis.report
        )
    if isinstance(cluster, Unknown):
        fail(f"cannot read the cluster's configuration: {cluster.why}{hint}", Exit.INPUT)
    reported_state = cluster.facts.get(ClusterState)
    is_node = bool(diagnosis and not diagnosis.snapshots.pasted)
    if not has_status(cluster.file) and (is_node or isinstance(reported_state, ClusterState)):
        why = (
            reported_state.why
            if isinstance(reported_state, Unknown)
            else "add the output of 'cibadmin --query'"
        )
        fail(f"the status of the cluster is missing: {why}{hint}", Exit.INPUT)
    if cluster.live and isinstance(reported_state, Unknown):
        fail(f"Pacemaker does not answer: {reported_state.why}{hint}", Exit.INPUT)
    if not (cluster.pacemaker.is_fully_parsed and cluster.file.accepted):
        fail("the input is not a whole, valid configuration; see 'hadoctor check'", Exit.INPUT)
    if cluster.pacemaker.is_partial:
        fail(
            "the input is not a whole configuration with properties, nodes and resources;"
            " pass the output of 'crm configure show' or 'cibadmin --query'",
            Exit.INPUT,
        )
    try:
        with showing_progress("asking the scheduler"), cluster.scheduler(TIMEOUT) as scheduler:
            situation = cluster.situation(scheduler)
            state = cluster.state() or scheduler.current_state(situation.cib)[0]
            if not has_status(cluster.file):
                state = state._replace(dc=state.nodes[0].name, quorate=True)
            nodes = examined_nodes(diagnosis, state) if diagnosis else {}
            aliases = _aliases(diagnosis.snapshots, state, on) if diagnosis else {}
            leaving = [
                *dict.fromkeys(
                    node for name in names for node in _resolve_node(name, state, aliases)
                )
            ]
            source = ("--on", ",".join(on)) if on else ("--all",)
            facts = cluster.facts.with_({ClusterState: state})
            examined = ExaminedCluster(
                situation=situation,
                state=state,
                facts=facts,
                nodes=nodes,
                shell=cluster.shell,
                live=cluster.live,
                source_options=source,
                findings=_shown(diagnosis.report.findings, loaded) if diagnosis else (),
                needs_fence_test=options.probe_fencing,
                unloaded_requests=tuple(unloaded),
                config_options=options_for_same_requests(loaded[0]),
            )
            plan = plan_stop(scheduler, examined, leaving)
    except SchedulerError as error:
        fail(str(error), Exit.INPUT)
    # A program runs these commands, which only have names, addresses and the site's own health checks.
    plan = without_values(plan, values_of_cib(situation.cib))._replace(
        unattended_stop_commands=plan.unattended_stop_commands
    )
    if hint and plan.quorum and plan.unknown and not plan.objections:
        words = [f"--stop={node}" for node in leaving]
        if options.probe_fencing:
            words.append("--probe-fencing")
        return plan._replace(next_command=StopCommand(sh("hadoctor plan {} --all", words)))
    return plan


def _answer_for_proxmox(
    names: Sequence[str], snapshots: Snapshots, on: Sequence[str] | None
) -> StopPlan:
    from hadoctor.diagnosis.proxmox.nodes import PveNode
    from hadoctor.diagnosis.stop import StopCommand
    from hadoctor.diagnosis.stop.proxmox import cluster_state, plan_proxmox_stop

    nodes = [PveNode(member.name, member.facts) for member in snapshots.members]
    state = cluster_state(nodes)
    if not state.nodes:
        fail("cannot read the cluster's nodes from corosync.conf", Exit.INPUT)
    aliases = _aliases(snapshots, state, on)
    leaving = dict.fromkeys(node for name in names for node in _resolve_node(name, state, aliases))
    plan = plan_proxmox_stop(nodes, list(leaving), live=snapshots.live)
    if snapshots.is_local_only and plan.unknown and not plan.objections:
        words = [f"--stop={node}" for node in leaving]
        return plan._replace(next_command=StopCommand(sh("hadoctor plan {} --all", words)))
    return plan


def is_safe(part: ForecastPart) -> bool:
    """Returns whether a part of a forecast says yes to a stop, with or without moves."""
    from hadoctor.diagnosis.stop import StopAnswer, StopPlan

    return isinstance(part, StopPlan) and part.answer <= StopAnswer.MOVES


def _diagnose(
    options: Options, on: Sequence[str] | None, against: Sequence[str], loaded: ConfigAndRules
) -> Diagnosis:
    from hadoctor.cli.all_nodes import NoNodeAnswers, say_unreachable
    from hadoctor.cli.collector import Collector
    from hadoctor.diagnosis.stop.takeover import MAY_BE_INTENDED

    collector = Collector(
        options, on, against, account=not against, for_planned_work=True, loaded=loaded
    )
    # A fault that the settings hide from reports would still take a service down. But only the user knows
    # whether a difference between the nodes, a server on one node, or a short timeout is intended.
    collector.rules, collector.settings = select_rules(), Settings()
    try:
        diagnosis = collector.poll(progress=True)
    except NoNodeAnswers as error:
        say_unreachable(error.unreachable)
        raise
    shown = _shown(diagnosis.report.findings, loaded)
    findings = tuple(
        reported
        for reported in diagnosis.report.findings
        if not isinstance(reported.finding.data, MAY_BE_INTENDED) or reported in shown
    )
    return diagnosis._replace(report=diagnosis.report._replace(findings=findings))


def _shown(findings: Sequence[Reported], loaded: ConfigAndRules) -> tuple[Reported, ...]:
    settings, rules = loaded[0].settings(), loaded[1]
    codes = {code for scope in SCOPES for code, _ in rules.names(scope)}
    return tuple(item for item in findings if item.code in codes and not settings.ignores(item))


def cluster_views(snapshots: Snapshots) -> Iterator[ClusterInput | Unknown]:
    """Yields the cluster as each node sees it, with what all of them know about the replicas."""
    times = {origin.node: origin.collected_at for origin in snapshots.bundle_origins if origin.used}
    replicas = snapshots.replica_reports
    for member in snapshots.members:
        view = cluster_of(member.facts.with_({ReplicaReports: replicas}), times.get(member.name, 0))
        route = snapshots.route_to(member.name)
        yield view if isinstance(view, Unknown) else view._replace(live=snapshots.live, route=route)


def _aliases(snapshots: Snapshots, state: ClusterState, on: Sequence[str] | None) -> dict[str, str]:
    """Returns Pacemaker's name for each host, and for `THIS_NODE` if the command line singles one out."""
    aliases = {member.name: pacemaker_name(member, state) for member in snapshots.members}
    if on:
        results = snapshots.ssh_results
        here = [
            result.name
            for result in results
            if [*on] in ([result.name], [result.route.destination])
        ]
    else:
        here = [snapshots.local_member_name] if snapshots.local_member_name else [*aliases]
    is_known = len(here) == 1 and not snapshots.pasted
    return aliases | ({THIS_NODE: aliases[here[0]]} if is_known else {})


def _resolve_node(name: str, state: ClusterState, aliases: Mapping[str, str]) -> list[str]:
    members = [node.name for node in state.nodes if node.type == "member"]
    if name == ALL_NODES:
        return members
    node = matching_node(name, state) or aliases.get(name, "")
    if node in members:
        return [node]
    if name == THIS_NODE:
        fail(f"name the node with --stop NODE; the cluster has {listed(members)}", Exit.INPUT)
    if matching_node(name, state):
        fail(f"{node} is a remote or guest node, whose stop cannot be predicted", Exit.INPUT)
    return fail(f"there is no node {name!r}; the cluster has {listed(members)}", Exit.INPUT)
