"""Finds the parts of a configuration that the cluster and its agents write themselves."""

from __future__ import annotations

import re
from fnmatch import translate

from hadoctor.model.cib.element_copies import copy_without_children, deep_copy
from hadoctor.model.pacemaker import options
from hadoctor.model.pacemaker.option import Place
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.services import agent_attributes
from hadoctor.model.versions.parts import ObjectKey, config_objects
from hadoctor.syntax.element import Element
from hadoctor.target import Target

_AUTOMATIC_PROPERTIES = frozenset(
    "dc-version cluster-infrastructure cluster-name have-watchdog last-lrm-refresh".split()
)
"""Properties that the cluster writes itself."""
_WRITTEN_BY_AGENTS = (
    *("*_REPL_INFO", "*-data-status", "hana_*", "lpa_*_lpt"),
    *("azName", "azure-events*", "#health-azure", "rmq-node-attr-*"),
)


def record_patterns(cluster: Pacemaker) -> tuple[str, ...]:
    """Returns shell patterns for the names of the properties and node attributes that are records."""
    # Of the attributes named after a resource, only its data status is permanent.
    patterns = (
        pattern
        for pattern in agent_attributes(cluster)
        if pattern.removesuffix("-*") not in cluster.resources
    )
    return tuple(sorted({*_AUTOMATIC_PROPERTIES, *_WRITTEN_BY_AGENTS, *patterns}))


def cluster_records(
    configuration: Element, cluster: Pacemaker
) -> dict[tuple[str, str], tuple[Element, Element]]:
    """Returns the properties, node attributes and constraints of a configuration that the cluster or its
    agents write themselves. The keys are the node, if any, and the name. The values are the parent and the
    element."""
    names = re.compile("|".join(map(translate, record_patterns(cluster))))
    nodes = (node for section in configuration.all("nodes") for node in section.children)
    pairs = {
        (owner.get("uname") or "", name): (nvset, pair)
        for owner in (*configuration.all("crm_config"), *nodes)
        for nvset in owner.all("cluster_property_set", "instance_attributes")
        for pair in nvset.all("nvpair")
        if names.match(name := pair.get("name") or "")
    }
    return pairs | {
        ("", location.id): (section, location)
        for section in configuration.all("constraints")
        for location in section.all("rsc_location")
        if location.id.startswith("drbd-fence-by-")
    }


def remove_cluster_records(configuration: Element, cluster: Pacemaker) -> None:
    # Several sets may have the same name, of which `cluster_records` returns one.
    while records := cluster_records(configuration, cluster):
        for parent, element in records.values():
            parent.children = [child for child in parent.children if child is not element]


def copy_cluster_records(cluster: Pacemaker, into: Element) -> None:
    """Replaces a configuration's version of the records with the cluster's own."""
    remove_cluster_records(into, cluster)
    objects = config_objects(into)
    for (node, _), (parent, record) in cluster_records(cluster.configuration, cluster).items():
        if parent.tag == "constraints":
            if ObjectKey("resources", record.get("rsc") or "") in objects:
                next(into.all("constraints")).children.append(deep_copy(record))
            continue
        owner = objects.get(ObjectKey("nodes", node) if node else ObjectKey("crm_config"))
        if owner is None:
            continue
        nvset = next((child for child in owner.children if child.id == parent.id), None)
        if nvset is None:
            owner.children = [*owner.children, nvset := copy_without_children(parent)]
        nvset.children = [*nvset.children, deep_copy(record)]


def is_defined_property(name: str, target: Target) -> bool:
    """Returns whether Pacemaker defines a cluster property, under any of its names."""
    names = options.property_names(name, target)
    return any(options.option(Place.PROPERTY, alias, target) for alias in names)
