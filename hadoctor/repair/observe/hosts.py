"""Describes the files of each node, what its corosync runs with, and which nodes are together."""

from __future__ import annotations

import sys
from collections.abc import Collection, Iterable, Sequence
from typing import NamedTuple

from hadoctor.collect.probe.world import World
from hadoctor.collect.snapshots import Snapshots
from hadoctor.facts import Facts, Missing, Unknown
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node import config_drift
from hadoctor.facts.node.cluster import ClusterState, without_instance_number
from hadoctor.facts.node.config_drift import Difference
from hadoctor.facts.node.files import AUTHKEY, Authkey, FileState
from hadoctor.facts.node.outdated_key import is_key_newer_than_daemon
from hadoctor.facts.node.processes import Stack
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.services import Service, Services
from hadoctor.facts.node.udp_sockets import Sockets
from hadoctor.facts.node.votequorum import QuorumState
from hadoctor.model.address import IpLiteral, parse
from hadoctor.model.corosync import Corosync, CorosyncFile
from hadoctor.model.reload import Requires
from hadoctor.model.setting_differences import SHARED_SECTIONS
from hadoctor.repair.observe.cluster_context import ClusterContext
from hadoctor.repair.observe.conf_checks import reads_conf
from hadoctor.repair.work.actions import CONF
from hadoctor.target import Target
from hadoctor.util.masks import KEY_MIN


class LiveHost(NamedTuple):
    """A node that has answered."""

    name: str
    facts: Facts
    release: Target
    python: tuple[int, int] = sys.version_info[:2]

    @property
    def conf(self) -> CorosyncFile | None:
        conf = self.facts.get(CorosyncFile)
        return None if isinstance(conf, Unknown) else conf

    @property
    def key(self) -> FileState | None:
        authkey = self.facts.get(Authkey)
        return None if isinstance(authkey, Unknown) else authkey.file

    @property
    def quorate(self) -> bool:
        state = self.facts.get(QuorumState)
        return isinstance(state, QuorumState) and state.quorate

    @property
    def key_path(self) -> str:
        return self.key.path if self.key else AUTHKEY

    @property
    def has_no_usable_key(self) -> bool:
        return self.key.size < KEY_MIN if self.key else self.lacks(Authkey)

    @property
    def is_down(self) -> bool:
        """Returns whether corosync is certainly not running."""
        stack = self.facts.get(Stack)
        return isinstance(stack, Stack) and stack.corosync is None

    @property
    def has_rejected_conf(self) -> bool:
        """Returns whether corosync is down, and its own test says that a start would fail."""
        stack = self.facts.get(Stack)
        return isinstance(stack, Stack) and bool(stack.conf_error)

    @property
    def runs_pacemaker(self) -> bool:
        stack = self.facts.get(Stack)
        return isinstance(stack, Stack) and stack.pacemaker is not None

    @property
    def running(self) -> RunningMap:
        """Returns the settings of the running corosync; they are empty if it does not answer."""
        running = self.facts.get(RunningMap)
        return running if isinstance(running, RunningMap) else RunningMap({})

    @property
    def foreign_bindnetaddrs(self) -> list[int]:
        """Returns the links whose bindnetaddr is in no network of the host."""
        conf, interfaces = self.conf, self.facts.get(Interfaces)
        if not isinstance(conf, Corosync) or not isinstance(interfaces, Interfaces):
            return []
        return [
            link
            for link, keys in conf.interfaces.items()
            if "bindnetaddr" in keys
            and isinstance(bind := parse(keys["bindnetaddr"].text), IpLiteral)
            if not (bind.unspecified or interfaces.in_network_of(bind))
        ]

    def required_action(self, conf: CorosyncFile | None) -> Requires | None:
        """Returns the reload or restart that makes corosync run with a file; None if that is unknown."""
        drift = self.drift(conf)
        needs = (setting.required_action for setting in drift or ())
        return None if drift is None else max(needs, default=Requires.NOTHING)

    def lacks(self, kind: type) -> bool:
        """Returns whether a file certainly does not exist."""
        fact: object = self.facts.get(kind)
        return isinstance(fact, Unknown) and fact.kind is Missing.NO_FILE

    def drift(self, conf: CorosyncFile | None) -> tuple[Difference, ...] | None:
        """Returns how the running corosync differs from a file, or None if they cannot be compared."""
        cmap = self.facts.get(RunningMap)
        if isinstance(cmap, Unknown) or not isinstance(conf, Corosync):
            return None
        return config_drift.differences(conf, cmap, self.facts.get(Sockets))

    def runs_with(self, conf: CorosyncFile) -> bool:
        diffs = self.drift(conf)
        return diffs is not None and not any(diff.key.startswith(SHARED_SECTIONS) for diff in diffs)

    @property
    def serves(self) -> bool:
        """Returns whether clients may depend on this node."""
        state = self.facts.get(ClusterState)
        if isinstance(state, Unknown):
            return self.quorate or self.runs_pacemaker
        return self.quorate or any(resource.nodes for resource in state.resources)

    def serves_despite(self, down: Collection[str]) -> bool:
        """Returns whether clients may depend on this node, although these services are down."""
        state = self.facts.get(ClusterState)
        if isinstance(state, Unknown) or not down:
            return self.serves
        return any(
            resource.nodes and without_instance_number(resource.id) not in down
            for resource in state.resources
            if not resource.agent.startswith("stonith:")
        )

    @property
    def uses_sbd(self) -> bool:
        stack, unit = self.facts.get(Stack), self.unit("sbd")
        return (isinstance(stack, Stack) and stack.sbd is not None) or bool(unit and unit.enabled)

    @property
    def has_newer_key(self) -> bool:
        """Returns whether the key was written after corosync has read it. It may have been touched only."""
        return self.running.encrypts and is_key_newer_than_daemon(self.facts)

    def unit(self, name: str) -> Service | None:
        services = self.facts.get(Services)
        return services.get(name) if isinstance(services, Services) else None

    @staticmethod
    def derived(facts: Facts) -> LiveHost | Unknown:  # called for a planner that asks for this type
        conf = facts.get(CorosyncFile)
        return conf if isinstance(conf, Unknown) else LiveHost("", facts, conf.target)


class Observed(NamedTuple):
    """A cluster, as far as it was reached."""

    cluster: ClusterContext
    hosts: tuple[LiveHost, ...]
    members: tuple[LiveHost, ...]
    """The main partition. A single node without quorum is none, as it has nothing to lose."""
    unreached: tuple[str, ...] = ()

    @property
    def running(self) -> tuple[LiveHost, ...]:
        return tuple(host for host in self.hosts if not host.is_down)

    @property
    def outside(self) -> tuple[LiveHost, ...]:
        return tuple(host for host in self.running if host not in self.members)

    @property
    def down(self) -> tuple[str, ...]:
        return names_of(host for host in self.hosts if host.is_down)


def observe(hosts: Sequence[LiveHost], conf: Corosync, preferred: Collection[str] = ()) -> Observed:
    """Returns the cluster that the hosts are to form with this file. Of equal partitions, that of a
    `preferred` node is the main one."""
    running = [host for host in hosts if not host.is_down]
    main = max(
        (host for host in running if host.running.nodes[1:]),
        key=lambda host: (host.quorate, len(host.running.member_ids), host.name in preferred),
        default=None,
    )
    ids = main.running.member_ids if main else frozenset()
    members = [
        host
        for host in running
        if host is main or (len(ids) > 1 and host.running.member_ids == ids)
    ]
    members = members if main and (main.quorate or members[1:]) else []
    first = main if main and members else max(hosts, key=lambda host: host.name in preferred)
    cluster = ClusterContext.derived(first.facts)
    # The nodelist may have other names for the hosts, so the numbers decide whether some are missing.
    names = (
        [node.label for node in conf.nodes]
        if conf.nodes and len(conf.nodes) != len(hosts)
        else names_of(hosts)
    )
    cluster = cluster._replace(
        local=first.name,
        peers=tuple(name for name in names if name != first.name),
        all_are_members=are_one_cluster(hosts),
        has_quorum_device=cluster.has_quorum_device or bool(conf.votes.device),
        pacemaker=any(
            ClusterContext.derived(host.facts).pacemaker for host in (first, *(running or hosts))
        ),
    )
    return Observed(cluster, tuple(hosts), tuple(members))


def observe_alone(host: LiveHost, cluster: ClusterContext) -> Observed:
    """Returns a cluster whose other nodes cannot be asked."""
    members = (host,) if len(host.running.member_ids) > 1 else ()
    return Observed(cluster, (host,), members, tuple(sorted(cluster.peers)))


def assume_alike(host: LiveHost, cluster: ClusterContext) -> Observed:
    """Returns a cluster whose nodes are all like this one. The steps that are planned for it check that."""
    hosts = tuple(host._replace(name=name) for name in cluster.nodes)
    return Observed(cluster, hosts, hosts if cluster.all_are_members else ())


def names_of(hosts: Iterable[LiveHost]) -> tuple[str, ...]:
    return tuple(sorted(host.name for host in hosts))


def are_one_cluster(hosts: Sequence[LiveHost]) -> bool:
    """Returns whether corosync runs on all of these hosts, and they are the members of one partition."""
    views = {host.running.member_ids for host in hosts}
    is_alone = any(host.running.is_package_sample for host in hosts)
    return len(views) == 1 and len(views.pop()) >= len(hosts) and not is_alone


def encrypts(conf: CorosyncFile | None) -> bool:
    return isinstance(conf, Corosync) and conf.crypto.is_enabled


def live_hosts(snapshots: Snapshots) -> list[LiveHost]:
    """Returns the nodes that were reached over ssh."""
    pythons = {result.name: result.python for result in snapshots.ssh_results}
    return [
        LiveHost(member.name, member.facts, member.targets.corosync, pythons[member.name])
        for member in snapshots.members
        if member.name in pythons
    ]


def is_editable(host: LiveHost, world: World) -> bool:
    """Returns whether corosync reads the usual file, and that is still as it was diagnosed."""
    source = host.conf.source if host.conf else None
    if source is None or source.name != CONF or not reads_conf(host.facts.get(Stack)):
        return False
    return world.read(CONF) == source.data
