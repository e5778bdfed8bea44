"""Decides whether a node shows enough trouble to follow its packets, or to ask what has changed."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any

from hadoctor.facts.logs.catalogue import kind_of_symptom
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.files import Authkey
from hadoctor.facts.node.links import KnetLinks, Ring
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.processes import Stack
from hadoctor.facts.node.requests import Requests
from hadoctor.facts.node.running_corosync import RunningMap, parse_unsigned
from hadoctor.facts.node.running_services import RunningServices
from hadoctor.facts.node.services import Services
from hadoctor.facts.node.votequorum import QuorumState

_HIDDEN_SETTING = re.compile(
    rb'<rsc_location [^>]*?id="cli-[^>]*(?:/>|>(?:(?!date_expression)[\s\S]){0,2000}?</rsc_location>)'
    rb'|<nvpair [^>]*?value="(?:Slave|Unpromoted)"'
)
"""A move or ban without an end, or a role that prevents promotion."""


def shows_trouble(facts: Mapping[type, Any]) -> bool:
    """Returns whether the facts show any problem.

    All nodes see a missing node, a broken link or a failed resource. So a node on which a change was made
    counts as troubled even if the harm is on another one."""
    stack, quorum, cluster = facts.get(Stack), facts.get(QuorumState), facts.get(ClusterState)
    services, log, running = facts.get(Services), facts.get(Log), facts.get(RunningServices)
    if not isinstance(stack, Stack) or not (stack.has_corosync_conf or stack.corosync):
        return False
    # If the quorum cannot be queried, that is trouble. So is a Pacemaker that has been used but does not
    # answer.
    return (
        (quorum.total < quorum.expected if isinstance(quorum, QuorumState) else True)
        or (_is_unhealthy(cluster) if isinstance(cluster, ClusterState) else stack.pacemaker_used)
        or is_ring_troubled(facts)
        or (isinstance(requests := facts.get(Requests), Requests) and bool(requests.refused))
        or (
            isinstance(running, RunningServices)
            and any(service.is_down or service.why_refusing for service in running.services)
        )
        or (
            isinstance(services, Services)
            and any(service.active_state == "failed" for service in services.services)
        )
        or (isinstance(log, Log) and _has_symptoms(log))
    )


def may_have_reloaded_key(facts: Mapping[type, Any]) -> bool:
    """Returns whether only the logs can tell if corosync has read its key file."""
    key, running = facts.get(Authkey), facts.get(RunningMap)
    is_new = isinstance(key, Authkey) and bool(key.written_since_start)
    return is_new and isinstance(running, RunningMap) and running.was_reloaded


def has_hidden_setting(cib: bytes) -> bool:
    """Returns whether the CIB has a temporary setting with which the cluster still looks healthy."""
    # Searching for plain text is much faster, and most CIBs have none of these.
    suspect = any(text in cib for text in (b'id="cli-', b'value="Slave"', b'value="Unpromoted"'))
    return suspect and _HIDDEN_SETTING.search(cib) is not None


def is_ring_troubled(facts: Mapping[type, Any]) -> bool:
    """Returns whether corosync itself reports a problem: a missing node, a broken link or a late token."""
    running, links, ring = facts.get(RunningMap), facts.get(KnetLinks), facts.get(Ring)
    running = running if isinstance(running, RunningMap) else RunningMap({})
    listed = {node.nodeid for node in running.nodes if node.nodeid}
    token = parse_unsigned(running.keys.get("runtime.config.totem.token"))
    # A token is late after half of its timeout, if that is known.
    return (
        (bool(listed) and listed != running.member_ids)
        or any(running.faulty_by_ring.values())
        or (isinstance(links, KnetLinks) and not all(link.connected for link in links.links))
        or (isinstance(ring, Ring) and (ring.gather_in_a_row > 0 or ring.token_age > token / 2 > 0))
    )


def _is_unhealthy(cluster: ClusterState) -> bool:
    return (
        bool(cluster.failures or cluster.failed_probes or cluster.maintenance or not cluster.dc)
        or any(
            not node.is_steady_member or node.standby or node.maintenance for node in cluster.nodes
        )
        or any(not resource.active or not resource.managed for resource in cluster.resources)
    )


def _has_symptoms(log: Log) -> bool:
    return any(
        (kind := kind_of_symptom(symptom.kind)) and symptom.times >= kind.min_count
        for symptom in log.symptoms
    )
