"""Plans the changes that need a choice, which hadoctor proposes and only a person may allow: new content
for corosync.conf, and a new key."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from hadoctor.facts.node.outdated_key import reload_reads_key
from hadoctor.finding import Reported, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.reload import Requires
from hadoctor.repair.file_versions import LiveHost, are_one_cluster, conf_versions, key_versions
from hadoctor.repair.planners.authkey import new_key
from hadoctor.repair.planners.cluster_context import ClusterContext
from hadoctor.repair.planners.conf_change import conf_test, parse_conf
from hadoctor.repair.planners.restarts import activate
from hadoctor.repair.planners.script import rollout_procedure
from hadoctor.repair.procedure import Procedure
from hadoctor.repair.proposed_files import ProposedFiles, propose_files
from hadoctor.repair.rollout.actions import (
    CONF,
    Action,
    Execute,
    Expect,
    Install,
    Need,
    Reload,
    Require,
    Start,
    TextEdit,
    WhileStopped,
)
from hadoctor.repair.step import FILE_ARG
from hadoctor.target import DEFAULT_TARGETS

_NO_KEY_CODES = ("SEC005", "SEC006")


def proposed_procedures(hosts: Sequence[LiveHost], findings: Sequence[Reported]) -> list[Procedure]:
    """Returns at most one procedure, as the next choice depends on its result."""
    files = propose_files(hosts, findings)
    planned = _plan_files(files, hosts) if files else _plan_new_key(hosts, findings)
    return [procedure._replace(needs_terminal=True) for procedure in planned]


def _plan_files(files: ProposedFiles, hosts: Sequence[LiveHost]) -> Iterator[Procedure]:
    targets = DEFAULT_TARGETS._replace(corosync=hosts[0].release)
    conf = parse_conf(files.texts[hosts[0].name], targets)
    if conf is None:
        return
    cluster = _cluster_of(hosts, conf)
    changes = [*_installs(files, hosts)]
    has_key = [(len(key.nodes), key.defect) for key in key_versions(hosts)] == [(len(hosts), "")]
    if conf.crypto.is_enabled and not has_key and files.starts:
        if any(host.running.encrypts for host in hosts):
            return  # The keys come first.
        changes.insert(0, new_key(conf, cluster))
    needs = {host.name: host.required_action(conf) for host in hosts if not host.is_down}
    down = tuple(sorted(host.name for host in hosts if host.is_down))
    if not files.starts:
        # The other differences from the running settings are not part of this change.
        unrelated = (host.required_action(host.conf) for host in hosts if not host.is_down)
        if any(need is not Requires.NOTHING for need in unrelated):
            return
    needs |= {name: Requires.FULL_STOP for name in files.restart if name in needs}
    actions = _with_activation(cluster, changes, needs, down if files.starts else ())
    checks = [Require(Need.DOWN, down)] if down else []
    plain = rollout_procedure(files.title, files.cures, cluster, *checks, *actions)
    if not files.strangers:
        yield plain
        return
    filtered = _without_strangers(files.strangers, hosts[0].running.port(0), cluster, actions)
    procedure = rollout_procedure(files.title, files.cures, cluster, *checks, *filtered)
    # As long as the ring works, nodes without iptables can do without the filter.
    is_disrupted = any(cure.severity is Severity.ERROR for cure in files.cures)
    yield procedure._replace(rollouts=procedure.rollouts + (() if is_disrupted else plain.rollouts))


def _installs(files: ProposedFiles, hosts: Sequence[LiveHost]) -> Iterator[Install]:
    nodes_by_edit: dict[TextEdit, list[str]] = {}
    for host in hosts:
        edit = TextEdit(host.conf.source.data if host.conf else None, files.texts[host.name])
        if edit.before != edit.after:
            nodes_by_edit.setdefault(edit, []).append(host.name)
    for edit, nodes in nodes_by_edit.items():
        yield Install(tuple(sorted(nodes)), CONF, edit, conf_test(FILE_ARG, hosts[0].release))


def _with_activation(
    cluster: ClusterContext,
    changes: Sequence[Action],
    needs: dict[str, Requires | None],
    start: tuple[str, ...],
) -> tuple[Action, ...]:
    """Returns the changes with the reload or restarts that each running node `needs`, and the start of
    other nodes."""
    restart = [name for name, need in needs.items() if need is None or need > Requires.RELOAD]
    if len(restart) == len(cluster.nodes) and cluster.all_are_members:
        return Require(Need.MEMBERS, cluster.nodes), *activate(
            cluster, Requires.FULL_STOP, *changes
        )
    if restart:
        return (WhileStopped(tuple(sorted((*restart, *start))), cluster.units, tuple(changes)),)
    reloads = [Reload(name) for name, need in sorted(needs.items()) if need][:1]
    return *changes, *reloads, *([Start(start, cluster.units)] if start else [])


def _without_strangers(
    addresses: Sequence[str], port: int, cluster: ClusterContext, actions: Sequence[Action]
) -> tuple[Action, ...]:
    """Drops the packets of another cluster for the time of the actions. They can freeze the ring, and
    Pacemaker cannot stop without it."""

    def rule(verb: str, address: str) -> tuple[str, ...]:
        program = "ip6tables" if ":" in address else "iptables"
        return (
            program,
            verb,
            "INPUT",
            "-s",
            address,
            "-p",
            "udp",
            "--dport",
            str(port),
            "-j",
            "DROP",
        )

    nodes = cluster.nodes
    return (
        Expect(nodes, ("iptables", "--version")),
        *(Execute(nodes, rule("-I", address), rule("-D", address)) for address in addresses),
        *actions,
        *(Execute(nodes, rule("-D", address), rule("-I", address)) for address in addresses),
    )


def _plan_new_key(hosts: Sequence[LiveHost], findings: Sequence[Reported]) -> Iterator[Procedure]:
    """Plans a new key if no node has a usable one, but corosync still runs. If it runs nowhere, the plan of
    each node does this."""
    cures = [finding for finding in findings if finding.code in _NO_KEY_CODES]
    running = [host for host in hosts if not host.is_down]
    if not cures or not are_one_cluster(running) or len(conf_versions(hosts)) != 1:
        return
    conf = running[0].conf
    if not isinstance(conf, Corosync) or not all(host.has_no_usable_key for host in hosts):
        return
    if {node.label for node in conf.nodes} != {host.name for host in hosts}:
        return
    if any(host.required_action(conf) is not Requires.NOTHING for host in running):
        return
    cluster = _cluster_of(hosts, conf)
    need = Requires.RELOAD if reload_reads_key(conf) else Requires.FULL_STOP
    down = tuple(sorted(host.name for host in hosts if host.is_down))
    needs: dict[str, Requires | None] = {host.name: need for host in running}
    # After a reload, the plans of the other nodes start them.
    start = () if need is Requires.RELOAD else down
    actions = _with_activation(cluster, [new_key(conf, cluster)], needs, start)
    yield rollout_procedure("create a new key for all nodes", cures, cluster, *actions)


def _cluster_of(hosts: Sequence[LiveHost], conf: Corosync) -> ClusterContext:
    """Returns the cluster that the hosts form with this file."""
    first = min(hosts, key=lambda host: host.is_down)
    return ClusterContext.derived(first.facts)._replace(
        local=first.name,
        peers=tuple(host.name for host in hosts if host is not first),
        all_are_members=are_one_cluster(hosts),
        has_quorum_device=bool(conf.votes.device),
        pacemaker=any(ClusterContext.derived(host.facts).pacemaker for host in hosts),
    )
