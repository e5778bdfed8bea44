"""Finds the other nodes of a host whose corosync.conf no longer names them."""

from __future__ import annotations

import re

from hadoctor.collect.probe.configuration import SAMPLE_NODE
from hadoctor.command import is_host
from hadoctor.facts import Facts, Unknown
from hadoctor.facts.hosts_file import Hosts
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.host_name import comparable_name
from hadoctor.model.corosync import Corosync, CorosyncFile
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.repair.choose.correction import readable
from hadoctor.repair.observe.cluster_context import ClusterContext

MAX_PEERS = 8


def has_sample_file(facts: Facts) -> bool:
    conf = facts.get(Corosync)
    if not isinstance(conf, Corosync) or len(conf.nodes) != 1:
        return False
    return {
        key: entry.text for key, entry in conf.nodes[0].keys.items()
    }.items() >= SAMPLE_NODE.items()


def lost_peers(facts: Facts) -> tuple[str, ...]:
    """Returns the probable names of the other nodes; none if corosync.conf has a nodelist of its own.
    They come from the first that knows any: the running corosync, a damaged file, the CIB, /etc/hosts."""
    conf, identity = facts.get(Corosync), facts.get(Identity)
    has_nodelist = isinstance(conf, Corosync) and conf.nodes and not has_sample_file(facts)
    if has_nodelist or not isinstance(identity, Identity):
        return ()
    own = comparable_name(identity.hostname)
    for names in (
        _in_running_nodelist(facts),
        _in_damaged_file(facts),
        _in_cib(facts),
        _named_alike(facts, own),
    ):
        others = [name for name in names if is_host(name) and comparable_name(name) != own]
        if others:
            return tuple(others[:MAX_PEERS])
    return ()


def _in_running_nodelist(facts: Facts) -> list[str]:
    running = facts.get(RunningMap)
    if not isinstance(running, RunningMap) or len(running.nodes) < 2:
        return []
    return [node.name for node in running.nodes if node != running.local_node]


def _in_damaged_file(facts: Facts) -> list[str]:
    file = facts.get(CorosyncFile)
    conf = None if isinstance(file, Unknown) else readable(file)
    return [node.label for node in conf.nodes] if conf and conf.nodes[1:] else []


def _in_cib(facts: Facts) -> list[str]:
    """Returns the nodes of the CIB. A start with the sample file adds that file's node, so its name only
    counts if it is also in /etc/hosts."""
    pacemaker, hosts = facts.get(Pacemaker), facts.get(Hosts)
    members = pacemaker.members if isinstance(pacemaker, Pacemaker) else ()
    sample = SAMPLE_NODE["name"]
    is_real = isinstance(hosts, Hosts) and hosts.mappings(sample)
    return [node.name for node in members if node.name != sample or is_real]


def _named_alike(facts: Facts, own: str) -> list[str]:
    """Returns the hosts in /etc/hosts whose names differ from `own` only in a number, such as web1 for
    web2. A login to any other host would be a mere guess."""
    hosts = facts.get(Hosts)
    if not isinstance(hosts, Hosts):
        return []
    pattern = re.sub(r"\d+", r"\\d+", re.escape(own))
    return [
        name
        for name in hosts.names
        if re.fullmatch(pattern, name)
        and not any(mapping.literal.loopback for mapping in hosts.mappings(name))
    ]


def intended_cluster(facts: Facts) -> ClusterContext:
    """Returns the cluster of a node, also if only the corrected file names its nodes."""
    file, cluster = facts.get(CorosyncFile), ClusterContext.derived(facts)
    conf = None if cluster.peers or isinstance(file, Unknown) else readable(file)
    return ClusterContext.derived(facts.with_({Corosync: conf})) if conf else cluster
