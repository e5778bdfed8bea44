"""Compares the pasted outputs of several nodes, which no rule about one node can do."""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import Any

from hadoctor.collect.probe.crm_mon_xml import seconds_between
from hadoctor.diagnosis.pasted_parts import ParsedPart
from hadoctor.facts.node.cluster import ClusterState, OtherPartitions
from hadoctor.facts.node.votequorum import QuorumState
from hadoctor.host_name import short_name

MAX_SECONDS_APART = 1800
"""Two statuses that are further apart do not describe the same situation."""


def with_partitions(parts: Sequence[ParsedPart]) -> list[ParsedPart]:
    """Returns the parts with what the others show about separate partitions."""
    return _with_other_partitions(_with_rival_quorums(parts))


def _with_rival_quorums(parts: Sequence[ParsedPart]) -> list[ParsedPart]:
    """Returns the parts with `QuorumState.rival_ids`. Without corosync.conf or the names of the nodes, no
    rule could compare their outputs. The last output of each node counts."""
    states = [part.extracted.facts.get(QuorumState) for part in parts]
    rings = {state.nodeid or state.voters: state.quorate_ids for state in states if state}
    marked = []
    for part, state in zip(parts, states, strict=True):
        if state is None or not state.quorate_ids:
            marked.append(part)
            continue
        rivals = {id_ for ring in rings.values() if not ring & state.quorate_ids for id_ in ring}
        marked.append(_with_fact(part, state._replace(rival_ids=(*sorted(rivals),))))
    return marked


def _with_other_partitions(parts: Sequence[ParsedPart]) -> list[ParsedPart]:
    """Returns the parts with `OtherPartitions` for each status that contradicts another one. The last status
    that shows a node as online counts for that node."""
    latest = {name: part for part in parts for name in _online(part)}
    marked = []
    for part in parts:
        others = sorted(
            name
            for name in part.offline
            if name in latest and _are_apart(part, latest[name], latest)
        )
        marked.append(_with_fact(part, OtherPartitions(tuple(others))) if others else part)
    return marked


def _are_apart(part: ParsedPart, other: ParsedPart, latest: dict[str, ParsedPart]) -> bool:
    """Returns whether two statuses of about the same time each show the other's nodes as offline."""
    own = _online(part)
    seconds = seconds_between(_time_of(part), _time_of(other))
    return (
        bool(own)
        and own.isdisjoint(_online(other))
        and all(_online(latest[name]) == own for name in own)
        and own <= other.offline
        and _online(other) <= part.offline
        and abs(seconds or 0) <= MAX_SECONDS_APART
    )


def _online(part: ParsedPart) -> set[str]:
    state = part.extracted.facts.get(ClusterState)
    return {short_name(node.name) for node in state.nodes if node.online} if state else set()


def _time_of(part: ParsedPart) -> str | None:
    match = re.search(r"Last updated: +(\w{3} \w{3} +\d+ [\d:]{8} \d{4})", part.source.part.text)
    return match[1] if match else None


def _with_fact(part: ParsedPart, fact: Any) -> ParsedPart:
    facts = {**part.extracted.facts, type(fact): fact}
    return part._replace(extracted=part.extracted._replace(facts=facts))
