"""Plans the restarts, reloads and other steps after which all nodes are one cluster with the right files."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from typing import NamedTuple

from hadoctor.command import joined
from hadoctor.condition import Condition
from hadoctor.diagnosis.graph import causal_role
from hadoctor.facts.input_facts import SbdFile
from hadoctor.facts.interfaces import HostAddress, Interfaces
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.outdated_key import (
    is_key_newer_than_daemon,
    nodes_with_old_key,
    reload_reads_key,
)
from hadoctor.facts.node.routing import Route
from hadoctor.facts.node.services import Services
from hadoctor.finding import Reported, Severity
from hadoctor.model.address import parse
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.reload import Requires
from hadoctor.phrase import listed
from hadoctor.repair.file_versions import LiveHost, conf_versions, encrypts, key_versions
from hadoctor.repair.planners.authkey import KEY_MODE
from hadoctor.repair.planners.cluster_context import ClusterContext
from hadoctor.repair.planners.restarts import drain_restart, restart_all, restart_each
from hadoctor.repair.planners.sbd_timeouts import align_timeouts
from hadoctor.repair.planners.script import rollout_procedure
from hadoctor.repair.planners.shell_writer import ShellWriter
from hadoctor.repair.procedure import Procedure
from hadoctor.repair.proposed_plan import proposed_procedures
from hadoctor.repair.rollout.actions import (
    Action,
    Execute,
    Install,
    Need,
    PeerCopy,
    Reload,
    Require,
    Start,
    WhileStopped,
)
from hadoctor.repair.transfer import Transfer

_DOWN_CODES = ("RUN017", "RUN018", "RUN020", "RUN021")  # a daemon is not running
_REJECTED_CODES = ("CLU025", "CLU029")  # a node uses another port or key than its peers
_OUTDATED_CODES = ("RUN016", "RUN061", "RUN062", "RUN294", *_REJECTED_CODES)  # outdated settings
_SEPARATES = Condition.CUT_OFF | Condition.COROSYNC_DOWN


class ManualStep(NamedTuple):
    """What must still happen before a node uses its new files, with the command to run there."""

    node: str
    text: str
    command: str = ""


class _NodeGroups(NamedTuple):
    """The nodes, by how far they are from running with the right files."""

    cluster: ClusterContext
    members: dict[str, Requires | None]
    """The main partition, each node with the reload or restart that applies the files; None if unknown."""
    outside: dict[str, Requires | None]
    """The other nodes on which corosync runs, with what each needs."""
    down: tuple[str, ...]  # the nodes on which corosync does not run
    samples: frozenset[str]
    """The nodes that run the package's sample corosync.conf: each is a cluster of its own, on loopback."""
    old_key: frozenset[str]
    """If the partitions reject each other's packets: the nodes that do not run with the key in the files."""
    newer_key: frozenset[str]
    """The nodes whose key was written after corosync has read it. It may have been touched only."""
    reload_reads_key: bool
    quorate: frozenset[str]
    unstartable: frozenset[str]
    """The nodes on which a start of corosync would fail as the last one did, whatever its files say."""

    @property
    def members_may_have_old_key(self) -> bool:
        return bool(self.members) and self.newer_key >= self.members.keys()

    @property
    def full_stop(self) -> bool:
        """Returns whether no member could join the others after a restart."""
        return set(self.members.values()) == {Requires.FULL_STOP}


def cluster_procedures(
    transfers: Sequence[Transfer],
    hosts: Sequence[LiveHost],
    findings: Sequence[Reported],
    selected: Collection[str],
) -> list[Procedure]:
    """Returns procedures that have a rollout but no manual instructions, in the order in which they run.

    `transfers` are the copies of files between nodes, made or planned. `findings` are those of the whole
    cluster, except those that a harmless repair removes first. `selected` are the codes to repair."""
    problems = [finding for finding in findings if finding.severity > Severity.INFO]
    causes = [cause for cause in problems if not cause.follows_from and cause.code in selected]
    planned = [*_plan_netmasks(causes, hosts)]
    if not any(copy.is_key for copy in transfers):
        planned += _plan_key_copy(causes, hosts)
    planned += proposed_procedures(hosts, [hit for hit in findings if hit.code in selected])
    if groups := _group_nodes(transfers, hosts):
        rejections = [hit for hit in problems if hit.code == "CLU029" and hit.code in selected]
        planned += _plan_key_reload(groups, transfers, rejections)
        planned += _plan_activation(groups, {copy.node for copy in transfers}, problems, selected)
        planned += _plan_members(groups, {copy.node for copy in transfers if not copy.is_key})
    planned += (*_plan_upgrade(causes, hosts), *_plan_watchdogs(causes, hosts))
    return [procedure for procedure in planned if procedure.rollouts]


def manual_steps(transfers: Sequence[Transfer], hosts: Sequence[LiveHost]) -> Iterator[ManualStep]:
    groups = _group_nodes(transfers, hosts) if transfers else None
    if groups is None:
        return
    for name in dict.fromkeys(transfer.node for transfer in transfers):
        text, action = _step_by_hand(groups, name)
        writer = ShellWriter(groups.cluster._replace(local=name, peers=(), all_are_members=False))
        yield ManualStep(name, text, joined(" && ", writer.commands([action] if action else [])))


def _step_by_hand(groups: _NodeGroups, name: str) -> tuple[str, Action | None]:
    needs, units = (groups.members | groups.outside).get(name), groups.cluster.units
    if name in groups.down:
        return "corosync is not running. Start it there:", Start((name,), units)
    if needs is None:
        return "corosync does not answer, so it may still use the old file.", None
    if name in groups.members and needs is Requires.NOTHING:
        return "no reload or restart is needed: corosync already runs with these files.", None
    if name in groups.members and needs is Requires.RELOAD:
        text = "corosync still runs with other settings. When all nodes have the same file and key:"
        return text, Reload(name)
    if name in groups.members and groups.full_stop:
        return "corosync must be stopped on all nodes at once to use the new file.", None
    risk = ", and the other nodes must have quorum without it" if name in groups.members else ""
    text = f"corosync must be restarted there. Services on this node move or stop{risk}:"
    return text, WhileStopped((name,), units)


def _group_nodes(transfers: Sequence[Transfer], hosts: Sequence[LiveHost]) -> _NodeGroups | None:
    """Returns how far each node is from using the right files; None if it is not clear which are right."""
    targets = {transfer.node for transfer in transfers if not transfer.is_key}
    origins = {transfer.order.origin.node for transfer in transfers}
    correct = [host for host in hosts if host.name not in targets]
    versions = conf_versions(correct)
    if not transfers and (len(versions) != 1 or versions[0].defect):
        return None
    sources = [host for host in correct if isinstance(host.conf, Corosync)]
    source = max(sources, key=lambda host: (host.name in origins, host.quorate), default=None)
    if source is None or not isinstance(conf := source.conf, Corosync):
        return None
    if not transfers and (len(versions[0].nodes) < len(hosts) or _keys_differ(hosts)):
        return None
    running = [host for host in hosts if not host.is_down]
    clustered = (host for host in running if len(host.running.nodes) > 1)
    main = max(
        clustered,
        key=lambda host: (host.quorate, len(host.running.member_ids), host.name in origins),
        default=None,
    )
    joined_ids = main.running.member_ids if main else frozenset()
    members = [
        host
        for host in running
        if host is main or (len(joined_ids) > 1 and host.running.member_ids == joined_ids)
    ]
    # A single node without quorum has nothing to lose, so it counts as `outside` and may be restarted.
    members = members if main and (main.quorate or members[1:]) else []
    cluster = ClusterContext.derived((main if main in members and main else source).facts)
    cluster = cluster._replace(
        local=source.name,
        peers=tuple(node.label for node in conf.nodes if node.label != source.name),
        pacemaker=cluster.pacemaker
        or any(ClusterContext.derived(host.facts).pacemaker for host in running),
    )
    keyed = {host.name: host.facts for host in running if host.running.encrypts}
    return _NodeGroups(
        cluster,
        {host.name: host.required_action(conf) for host in members},
        {host.name: host.required_action(conf) for host in running if host not in members},
        tuple(sorted(host.name for host in hosts if host.is_down)),
        frozenset(host.name for host in running if host.running.is_package_sample),
        frozenset(nodes_with_old_key(keyed)),
        frozenset(name for name, facts in keyed.items() if is_key_newer_than_daemon(facts)),
        reload_reads_key(conf),
        frozenset(host.name for host in running if host.quorate),
        frozenset(host.name for host in hosts if _would_fail_again(host)),
    )


def _plan_key_reload(
    groups: _NodeGroups, transfers: Sequence[Transfer], rejections: list[Reported]
) -> Iterator[Procedure]:
    """Makes the members read their key again, if they would otherwise keep out a node that has read it
    later. Only `rejections` prove that they run with another key, and justify a restart."""
    members, cluster = tuple(sorted(groups.members)), groups.cluster
    receivers = {copy.node for copy in transfers if copy.is_key}
    is_proven = bool(rejections) and not groups.old_key.isdisjoint(members)
    is_possible = groups.newer_key | receivers >= {*members}
    if not members or not (
        is_proven or (is_possible and (receivers or groups.outside or groups.down))
    ):
        return
    title = f"make corosync on {listed(members)} use the new key"
    cures = rejections if is_proven else []
    actions: tuple[Action, ...]
    # A reload would also apply any other edit of corosync.conf.
    if groups.reload_reads_key and set(groups.members.values()) == {Requires.NOTHING}:
        actions = Require(Need.MEMBERS, members), Reload(members[0])
    elif is_proven:
        actions = Require(Need.OUTSIDE, members), WhileStopped(members, cluster.units)
    else:
        return
    yield rollout_procedure(title, cures, cluster, *actions)._replace(needs_terminal=True)


def _plan_activation(
    groups: _NodeGroups, copied: set[str], problems: list[Reported], selected: Collection[str]
) -> Iterator[Procedure]:
    """Yields the procedures that make the daemons use the files. A member that only has outdated settings
    is left to the plan of its node, which can tell a mistake in the file from a change."""
    cluster = groups.cluster

    def problems_on(codes: tuple[str, ...], nodes: Collection[str]) -> list[Reported]:
        return [item for item in problems if item.code in codes and {*item.on}.intersection(nodes)]

    def is_requested(codes: tuple[str, ...], name: str) -> bool:
        return name in copied or any(match.code in selected for match in problems_on(codes, [name]))

    # A node that a firewall or its own file keeps out is not restarted: it would stop services in vain.
    blocked = {name for finding in problems if separates(finding) for name in finding.on} - copied
    blocked |= groups.unstartable
    if groups.old_key and problems_on(("CLU029",), cluster.nodes):
        # The other nodes already run with the key in the files.
        blocked |= (
            {name for name, needs in groups.outside.items() if not needs} - groups.old_key - copied
        )
    restart = tuple(
        name
        for name, needs in sorted(groups.outside.items())
        if name not in blocked and is_requested(_OUTDATED_CODES, name)
        if name in copied
        or (needs or 0) >= Requires.ROLLING_RESTART
        or problems_on(_REJECTED_CODES, [name])
    )
    incomplete = bool(groups.outside or groups.down)
    if groups.full_stop and (
        copied
        or (incomplete and any(is_requested(_OUTDATED_CODES, member) for member in groups.members))
    ):
        cures = problems_on((*_OUTDATED_CODES, *_DOWN_CODES), cluster.nodes)
        if not blocked:
            yield rollout_procedure(
                "restart the cluster on all nodes", cures, cluster, *restart_all(cluster)
            )
        return
    # Without a main partition the nodes start together: one alone has no quorum, or fences the others.
    together = not groups.members and not blocked and (restart or not groups.outside)
    start = tuple(
        name
        for name in groups.down
        if name not in groups.unstartable
        if name in copied or (together and is_requested(_DOWN_CODES, name))
    )
    if restart:
        nodes = tuple(sorted((*restart, *start) if together else restart))
        outside = [Require(Need.OUTSIDE, restart)] if restart != cluster.nodes else []
        title = f"restart the cluster on {listed(nodes)}"
        if groups.samples.issuperset(nodes):
            title += ", where corosync still runs with the package's sample file"
        cures = problems_on((*_OUTDATED_CODES, *_DOWN_CODES), nodes)
        procedure = rollout_procedure(
            title, cures, cluster, *outside, WhileStopped(nodes, cluster.units)
        )
        # The members must read their key first, or the node may not join, and stay without Pacemaker.
        is_doubtful = groups.members_may_have_old_key and groups.reload_reads_key
        ends_quorum = any(name in groups.quorate and not groups.outside[name] for name in restart)
        yield procedure._replace(needs_terminal=is_doubtful or ends_quorum)
    if start and not (restart and together) and cluster.peers:
        place = "all nodes" if start == cluster.nodes else listed(start)
        begin = Require(Need.DOWN, start), Start(start, cluster.units)
        yield rollout_procedure(
            f"start the cluster on {place}", problems_on(_DOWN_CODES, start), cluster, *begin
        )


def _plan_members(groups: _NodeGroups, copied: set[str]) -> Iterator[Procedure]:
    """Yields the procedures that make the members use a corosync.conf that one of them has received. All
    members with the old settings take part, or the links between them would stay down."""
    cluster = groups.cluster
    needs = {name: need for name, need in groups.members.items() if need}
    if groups.full_stop or copied.isdisjoint(needs):
        return
    restart = tuple(sorted(name for name, need in needs.items() if need > Requires.RELOAD))
    check = Require(Need.MEMBERS, cluster.nodes)
    if restart and not cluster.can_spare_a_node:
        yield rollout_procedure(
            "restart the cluster on all nodes", [], cluster, check, *restart_all(cluster)
        )
        return
    if restart:
        title = f"restart the cluster on {listed(restart)}"
        yield rollout_procedure(title, [], cluster, check, *restart_each(cluster, restart))
    if Requires.RELOAD in needs.values():
        yield rollout_procedure(
            "reload corosync.conf on all nodes", [], cluster, check, Reload(cluster.nodes[0])
        )


def separates(finding: Reported) -> bool:
    """Returns whether a fault of a host or its files keeps corosync from starting or joining."""
    lasting = finding.severity is Severity.ERROR and not finding.code.startswith(("RUN", "CLU"))
    return lasting and bool(finding.finding.blocks or causal_role(finding).causes & _SEPARATES)


def _would_fail_again(host: LiveHost) -> bool:
    services = host.facts.get(Services)
    unit = services.get("corosync") if isinstance(services, Services) else None
    return host.is_down and unit is not None and bool(unit.loader_error)


def _keys_differ(hosts: Sequence[LiveHost]) -> bool:
    used = any(encrypts(host.conf) for host in hosts)
    return used and (len(key_versions(hosts)) > 1 or any(host.key is None for host in hosts))


def _plan_upgrade(causes: list[Reported], hosts: Sequence[LiveHost]) -> Iterator[Procedure]:
    """Plans a rolling restart if all nodes have the same Pacemaker, but some still run the old one."""
    cures = [cause for cause in causes if cause.code == "RUN034"]
    known = [host.facts.get(Identity) for host in hosts]
    installed = {node.pacemaker if isinstance(node, Identity) else "" for node in known}
    if cures and len(installed) == 1 and all(installed):
        cluster = ClusterContext.derived(hosts[0].facts)
        if len(hosts) == len(cluster.nodes) and cluster.can_spare_a_node:
            restarts = (drain_restart(cluster, node) for node in cluster.nodes)
            title = "restart the cluster on one node after the other"
            yield rollout_procedure(
                title, cures, cluster, Require(Need.MEMBERS, cluster.nodes), *restarts
            )


def _plan_watchdogs(causes: list[Reported], hosts: Sequence[LiveHost]) -> Iterator[Procedure]:
    cures = [cause for cause in causes if cause.code == "CLU019"]
    if not cures:
        return
    cluster, pacemaker = ClusterContext.derived(hosts[0].facts), hosts[0].facts.get(Pacemaker)
    settings = {host.name: host.facts.get(SbdFile) for host in hosts}
    files = {node: file.sbd for node, file in settings.items() if isinstance(file, SbdFile)}
    if isinstance(pacemaker, Pacemaker) and files.keys() == {*cluster.nodes}:
        title = "give all nodes the longest SBD_WATCHDOG_TIMEOUT"
        yield rollout_procedure(title, cures, cluster, *align_timeouts(cluster, pacemaker, files))


def _plan_key_copy(causes: list[Reported], hosts: Sequence[LiveHost]) -> Iterator[Procedure]:
    """Plans to copy the key from the quorate node of two, as the other one has nothing to lose."""
    cures = [cause for cause in causes if cause.code == "CLU002"]
    quorate = [host for host in hosts if host.quorate]
    if not cures or len(hosts) != 2 or len(quorate) != 1 or len(conf_versions(hosts)) != 1:
        return
    usable = all(not version.defect for version in key_versions(hosts))
    cluster, key = ClusterContext.derived(quorate[0].facts), quorate[0].key
    if usable and key is not None and len(cluster.peers) == 1 and cluster.missing:
        copy = Install(cluster.peers, key.path, PeerCopy((cluster.local,)), access=KEY_MODE)
        actions = (
            Require(Need.OUTSIDE, cluster.peers),
            WhileStopped(cluster.peers, cluster.units, (copy,)),
        )
        yield rollout_procedure(
            f"give {cluster.peers[0]} the key of {cluster.local}", cures, cluster, *actions
        )


def _plan_netmasks(causes: list[Reported], hosts: Sequence[LiveHost]) -> Iterator[Procedure]:
    """Plans a wider netmask for a /32 address that lies in the network of its peer's address."""
    for host in hosts:
        for cause in causes:
            route = cause.finding.data
            if cause.code != "NET027" or not isinstance(route, Route) or route.forbidden:
                continue
            local = _local_address(host, route.source)
            peer = next(filter(None, (_local_address(other, route.peer) for other in hosts)), None)
            if local and peer and _lacks_the_netmask(local, peer):
                yield _netmask_procedure(
                    cause, local, peer.prefix_length, ClusterContext.derived(host.facts)
                )


def _lacks_the_netmask(local: HostAddress, peer: HostAddress) -> bool:
    if local.literal.family != 4 or not peer.prefix_length < local.prefix_length == 32:
        return False
    return peer.network.holds(local.literal)


def _netmask_procedure(
    finding: Reported, local: HostAddress, length: int, cluster: ClusterContext
) -> Procedure:
    """Plans to add the address with the new netmask before deleting the old one, so it is never missing."""

    def command(verb: str, bits: int) -> tuple[str, ...]:
        return "ip", "address", verb, f"{local.literal}/{bits}", "dev", local.interface

    return rollout_procedure(
        f"give {local.literal} on {cluster.local} the netmask /{length} until the next reboot",
        [finding],
        cluster,
        Execute((cluster.local,), command("replace", length), command("del", length)),
        Execute(
            (cluster.local,),
            command("del", local.prefix_length),
            command("replace", local.prefix_length),
        ),
    )


def _local_address(host: LiveHost, address: str) -> HostAddress | None:
    interfaces = host.facts.get(Interfaces)
    return interfaces.find_address(parse(address)) if isinstance(interfaces, Interfaces) else None
