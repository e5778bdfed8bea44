"""Whether a node shows enough trouble to follow its packets, or to ask what has changed."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any

from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.links import KnetLinks, Ring
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.quorum import QuorumState
from hadoctor.facts.node.running import RunningMap, number
from hadoctor.facts.node.services import Services
from hadoctor.facts.node.stack import Stack
from hadoctor.logs.catalogue import known

_QUIET = re.compile(
    rb'<rsc_location [^>]*?id="cli-[^>]*(?:/>|>(?:(?!date_expression)[\s\S]){0,2000}?</rsc_location>)'
    rb'|<nvpair [^>]*?value="(?:Slave|Unpromoted)"'
)
"""A move or ban without an end, or a role that prevents promotion."""


def troubled(facts: Mapping[type, Any]) -> bool:
    """All nodes see a missing node, a broken link or a failed resource. So a node on which a change
    was made counts as troubled even if the harm is on another one."""
    stack, quorum, cluster = facts.get(Stack), facts.get(QuorumState), facts.get(ClusterState)
    services, log = facts.get(Services), facts.get(Log)
    if not isinstance(stack, Stack) or not (stack.configured or stack.corosync):
        return False
    return (
        (quorum.total < quorum.expected if isinstance(quorum, QuorumState) else True)
        or (_unwell(cluster) if isinstance(cluster, ClusterState) else stack.pacemaker_used)
        or ring_troubled(facts)
        or (isinstance(services, Services) and any(s.active == "failed" for s in services.services))
        or (isinstance(log, Log) and _noisy(log))
    )


def quietly_set(cib: bytes) -> bool:
    """Whether the CIB has a temporary setting with which the cluster still looks healthy."""
    # Searching for plain text is much faster, and most CIBs have none of these.
    suspect = any(text in cib for text in (b'id="cli-', b'value="Slave"', b'value="Unpromoted"'))
    return suspect and _QUIET.search(cib) is not None


def ring_troubled(facts: Mapping[type, Any]) -> bool:
    """The part that corosync itself reports: a missing node, a broken link or a late token."""
    running, links, ring = facts.get(RunningMap), facts.get(KnetLinks), facts.get(Ring)
    running = running if isinstance(running, RunningMap) else RunningMap({})
    listed = {node.nodeid for node in running.nodes if node.nodeid}
    token = number(running.keys.get("runtime.config.totem.token"))
    return (
        (bool(listed) and listed != running.joined)
        or any(running.rings.values())
        or (isinstance(links, KnetLinks) and not all(one.connected for one in links.links))
        or (isinstance(ring, Ring) and (ring.gather_in_a_row > 0 or ring.token_age > token / 2 > 0))
    )


def _unwell(cluster: ClusterState) -> bool:
    return (
        bool(cluster.failures or cluster.unfit or cluster.maintenance or not cluster.dc)
        or any(not one.steady or one.standby or one.maintenance for one in cluster.nodes)
        or any(not one.active or not one.managed for one in cluster.resources)
    )


def _noisy(log: Log) -> bool:
    return any((kind := known(one.kind)) and one.times >= kind.least for one in log.symptoms)
