"""Merges the measurements of one network fault, which several nodes report, each from its own end of the
paths."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from hadoctor.collect.roster import Roster
from hadoctor.engine.registry import is_selected, rule_of
from hadoctor.facts.node.measured_paths import OnPath
from hadoctor.facts.peers import BrokenPaths
from hadoctor.finding import Note, Reported
from hadoctor.thing import Thing, ThingKind


class _PathFinding(NamedTuple):
    """A finding about network paths, with the node that reports it and the nodes that it names."""

    reported: Reported
    on_nodes: frozenset[str]
    named_nodes: frozenset[str]


def is_path_measurement(reported: Reported) -> bool:
    """Returns whether a finding is the result of measuring the paths to other nodes."""
    return isinstance(reported.finding.data, OnPath)


def merge_measurements(
    measured: Sequence[Reported], comparisons: Sequence[Reported], roster: Roster
) -> Iterator[tuple[Reported, frozenset[str], BrokenPaths]]:
    """Yields one finding for each rule and link, with the nodes that it blames and the faulty paths.

    A measurement is left out if a comparison of both ends reports the same fault."""

    def with_nodes(reported: Reported) -> _PathFinding:
        return _PathFinding(
            reported, frozenset({roster.node_of(reported.finding.at)}), roster.nodes_about(reported)
        )

    groups: dict[tuple[str, tuple[Thing, ...]], list[_PathFinding]] = {}
    for measurement in map(with_nodes, measured):
        # If a second host seems to use the address of a node that was examined, that node has checked this
        # itself, which is more reliable.
        refuted = measurement.reported.finding.data == OnPath(
            is_about_address_owner=True
        ) and measurement.named_nodes <= set(roster.examined_names)
        if not refuted and not any(
            _is_covered_by(measurement, with_nodes(comparison)) for comparison in comparisons
        ):
            groups.setdefault(
                (measurement.reported.code, _links_and_addresses(measurement)), []
            ).append(measurement)
    return (_merge_group(group, roster) for group in groups.values())


def _links_and_addresses(measurement: _PathFinding) -> tuple[Thing, ...]:
    return tuple(
        component
        for component in measurement.reported.finding.about
        if component.kind in (ThingKind.LINK, ThingKind.ADDRESS)
    )


def _is_covered_by(measurement: _PathFinding, comparison: _PathFinding) -> bool:
    """Returns whether `comparison` already reports the fault that `measurement` has found."""
    rule = rule_of(comparison.reported.code)
    return (
        is_selected(measurement.reported, rule.explains if rule else ())
        and _links_and_addresses(measurement) == _links_and_addresses(comparison)
        and not comparison.named_nodes.isdisjoint(measurement.on_nodes | measurement.named_nodes)
    )


def _node_pairs(measurement: _PathFinding, roster: Roster) -> Iterator[frozenset[str]]:
    """Yields the pairs of nodes that a measurement is about. A finding about the node's own address names
    no other node, and concerns the paths to all of them."""
    return (
        measurement.on_nodes | {name}
        for name in measurement.named_nodes or set(roster.names) - measurement.on_nodes
    )


def _merge_group(
    group: Sequence[_PathFinding], roster: Roster
) -> tuple[Reported, frozenset[str], BrokenPaths]:
    """Returns one finding for a group of measurements, with the nodes that it blames and the faulty
    paths."""
    pairs = frozenset(pair for measurement in group for pair in _node_pairs(measurement, roster))
    # The node that all faulty paths have in common; both ends if there is only one path.
    blamed = frozenset.intersection(*pairs) or frozenset().union(*pairs)
    # A fault of an address is with the node that has the address.
    if any(component.kind is ThingKind.ADDRESS for component in _links_and_addresses(group[0])):
        blamed = group[0].named_nodes or group[0].on_nodes
    # The most severe measurement leads, preferably one from a blamed node.
    first, *others = sorted(
        group,
        key=lambda measurement: (
            -measurement.reported.severity,
            not measurement.on_nodes <= blamed,
        ),
    )
    finding = first.reported.finding
    # The opposite direction of a path adds nothing.
    reported_pairs = set(_node_pairs(first, roster))
    additional = (
        measurement.reported.finding
        for measurement in others
        if not reported_pairs.issuperset(_node_pairs(measurement, roster))
    )
    finding = finding._replace(
        notes=(*finding.notes, *(Note(extra.at, extra.message) for extra in additional)),
        about=tuple(
            dict.fromkeys(
                component
                for measurement in group
                for component in measurement.reported.finding.about
            )
        ),
    )
    # A ring needs all paths, so a blamed node may also lose the nodes that it can still reach.
    separated = frozenset(
        frozenset((node, name)) for node in blamed for name in roster.names if node != name
    )
    return (
        first.reported._replace(finding=finding),
        blamed,
        BrokenPaths(pairs, separated_pairs=separated),
    )
