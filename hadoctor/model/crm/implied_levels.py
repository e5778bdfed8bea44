"""Gives the short form `fencing_topology a b` its nodes.

The shell creates these levels for each node that the CIB has. It also prints this form whenever all nodes
have the same levels. Until the nodes are known, each level has a pattern that matches every node."""

from __future__ import annotations

from collections.abc import Iterable
from itertools import count

from hadoctor.model.cib.element_copies import copy_without_children
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.syntax.element import Element, Value

_TARGETS = ("target", "target-pattern")


class ImpliedTarget(Value):
    """The target of a level for which the text names none."""

    __slots__ = ()


def node_names(configuration: Element) -> list[str]:
    nodes = (node for section in configuration.all("nodes") for node in section.all("node"))
    return sorted(filter(None, (node.get("uname") for node in nodes)))


def with_levels_for(configuration: Element, nodes: Iterable[str]) -> Element:
    """Returns a configuration in which each of these nodes has the levels of the short form. It shares its
    other sections with the original, and is the original if there is nothing to do."""
    topology, names = configuration.first("fencing-topology"), sorted(set(nodes))
    if topology is None or not names or not any(map(_is_implied, topology.children)):
        return configuration
    levels = {level.get("index"): level for level in topology.children}
    taken = {
        element.id
        for section in configuration.children
        if section is not topology
        for element in section.walk()
    }
    ids = (f"fencing-{number}" if number >= 0 else "fencing" for number in count(-1))
    expanded = copy_without_children(topology)
    for name in names:
        for level in levels.values():
            copy = copy_without_children(level)
            copy.attributes = {
                "target": ImpliedTarget(name),
                **{key: value for key, value in level.attributes.items() if key not in _TARGETS},
                "id": Value(next(id_ for id_ in ids if id_ not in taken)),
            }
            expanded.children.append(copy)
    result = copy_without_children(configuration)
    result.children = [expanded if part is topology else part for part in configuration.children]
    return result


def with_cluster_levels(wanted: Pacemaker, cluster: Pacemaker) -> Pacemaker:
    """Returns the model of a file whose short form also applies to the cluster's nodes, unless the file is
    a whole configuration that lists its own."""
    if wanted.members and not wanted.is_partial:
        return wanted
    nodes = (*node_names(wanted.configuration), *node_names(cluster.configuration))
    configuration = with_levels_for(wanted.configuration, nodes)
    if configuration is wanted.configuration:
        return wanted
    return wanted.with_configuration(configuration)


def _is_implied(level: Element) -> bool:
    return any(isinstance(level.attributes.get(name), ImpliedTarget) for name in _TARGETS)
