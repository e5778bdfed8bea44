"""Compares the pasted lists of members, which no rule about one node can do.

Without prompts, a node that is listed again begins another list, unless its ID differs. The last list that
has a node counts for it.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple

from hadoctor.collect.probe.crm_mon_xml import seconds_between
from hadoctor.diagnosis.pasted_parts import MAX_NODES, ParsedPart
from hadoctor.facts.node.cluster import ClusterState, OtherPartitions
from hadoctor.facts.node.votequorum import QuorumState

MAX_SECONDS_APART = 1800
"""Two outputs that are further apart do not describe the same situation."""


class _View(NamedTuple):
    """The members according to one output. Pacemaker lists their names, and corosync their IDs."""

    part: ParsedPart
    ids: frozenset[int]
    names: frozenset[str]


def with_partitions(parts: Sequence[ParsedPart]) -> list[ParsedPart]:
    """Returns the parts with what the others show about separate partitions."""
    names = _names_by_id(parts)
    views = []
    for part in parts:
        ids = part.extracted.member_ids
        if members := part.online or {names.get(id_, f"node {id_}") for id_ in ids}:
            views.append(_View(part, ids, frozenset(members)))
    # The last output that lists a node counts for it, as the partitions may have joined since.
    latest = {name: view.names for view in views for name in view.names}
    current = [view for view in views if all(latest[name] == view.names for name in view.names)]
    current = current[-4 * MAX_NODES :]
    apart = [(view, [other for other in current if _are_apart(view, other)]) for view in current]
    # A split is reported once, and by names if any two lists have them.
    by_status = any(not (view.ids or other.ids) for view, others in apart for other in others)
    marked = {
        id(view.part): _marked(view, others, is_reported=not (by_status and view.ids))
        for view, others in apart
        if others
    }
    return [marked.get(id(part), part) for part in parts]


def _names_by_id(parts: Sequence[ParsedPart]) -> Mapping[int, str]:
    """Returns the names of the nodes that are alone in their own list of members."""
    names: dict[int, str] = {}
    prompts = set()
    for part in parts:
        if ids := part.extracted.member_ids:
            # A prompt only shows where the first output after it comes from.
            is_named = part.extracted.node or (part.node and id(part.source) not in prompts)
            if is_named and len(ids) == 1:
                names[min(ids)] = part.node
            prompts.add(id(part.source))
    return names


def _are_apart(view: _View, other: _View) -> bool:
    """Returns whether two lists of about the same time have no member in common. A status must also show the
    other nodes as offline, as it may belong to another cluster."""
    times = view.part.extracted.printed_at, other.part.extracted.printed_at
    return (
        view.names.isdisjoint(other.names)
        and (bool(view.ids) or other.names <= view.part.offline)
        and (bool(other.ids) or view.names <= other.part.offline)
        and abs(seconds_between(*times) or 0) <= MAX_SECONDS_APART
    )


def _marked(view: _View, others: Sequence[_View], *, is_reported: bool) -> ParsedPart:
    """Returns the part of a view with the facts about the `others`, from which it is apart."""
    part = view.part
    facts: dict[type, Any] = dict(part.extracted.facts)
    if (quorum := facts.get(QuorumState)) and quorum.quorate_ids:
        states = (other.part.extracted.facts.get(QuorumState) for other in others)
        rivals = {id_ for state in states if state for id_ in state.quorate_ids}
        facts[QuorumState] = quorum._replace(rival_ids=(*sorted(rivals),))
        # A split brain has a finding of its own, which says more.
        is_reported = is_reported and not rivals
    if is_reported:
        absent = {name for other in others for name in other.names}
        facts[OtherPartitions] = OtherPartitions((*sorted(absent),), (*sorted(view.names),))
    node, hosts = part.extracted.node, {other.part.node for other in others}
    if ClusterState in facts and (not part.node or part.node in hosts):
        # Each status needs a node of its own, or it would replace the other one.
        node = part.node if part.node in view.names else min(view.names)
    return part._replace(extracted=part.extracted._replace(node=node, facts=facts))
