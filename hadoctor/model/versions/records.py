"""Finds the parts of a configuration that the cluster and its agents write themselves."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator
from fnmatch import translate
from typing import NamedTuple

from hadoctor.model.cib.element_copies import copy_without_children, deep_copy
from hadoctor.model.pacemaker import options
from hadoctor.model.pacemaker.option import Place
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.services import agent_attributes
from hadoctor.model.versions.parts import ObjectKey, config_objects
from hadoctor.syntax.element import Element
from hadoctor.target import Target

AUTOMATIC_PROPERTIES = frozenset(
    "dc-version cluster-infrastructure cluster-name have-watchdog last-lrm-refresh".split()
)
"""Properties that the cluster writes itself."""
_WRITTEN_BY_AGENTS = (
    *("*_REPL_INFO", "*-data-status", "hana_*", "lpa_*_lpt", "db2hadr-*_reint"),
    *("azName", "azure-events*", "#health-azure", "rmq-node-attr-*"),
)
"""Names that only an agent would choose. They stay records after its resource has been removed."""
_WRITTEN_IF_CONFIGURED = {
    "azure-events": ("hostName_*",),
    "azure-events-az": ("hostName_*",),
    "podman-etcd": (
        *("node_ip", "cluster_id", "revision", "member_id", "member_removal_lock"),
        *("standalone_node", "learner_node"),
    ),
    "powervs-move-ip": ("*_remote_route_status",),
}
"""Further names, by the agent of resource-agents that writes them. services.toml has those of services."""
_CAPACITIES = ("cpu", "host_memory", "hv_memory")
_UTILIZATION_SWITCHES = {
    "VirtualDomain": [
        *((name, f"autoset_utilization_{name}", "true") for name in _CAPACITIES),
        *((name, f"unset_utilization_{name}", "false") for name in _CAPACITIES),
    ],
    "Xen": [(name, f"autoset_utilization_{name}", "false") for name in ("cpu", "hv_memory")],
    "NodeUtilization": [(name, f"utilization_{name}", "true") for name in _CAPACITIES],
}
"""For each agent: the utilization that it can write, the parameter that makes it do so, and its default.
NodeUtilization writes the nodes' utilization, and the other agents write their own resource's."""
_TRUE_FOR_AGENTS = frozenset("yes true 1 YES TRUE True ja on ON".split())
"""The words that `ocf_is_true` accepts."""
_EVERY_NODE = ObjectKey("nodes")


class ClusterRecord(NamedTuple):
    """A name-value pair in its set, or a constraint in its section."""

    owner: ObjectKey
    """The node, resource or section that has the pair; for a constraint, its resource."""
    parent: Element
    element: Element


def record_patterns(cluster: Pacemaker) -> tuple[str, ...]:
    """Returns shell patterns for the names of the properties and node attributes that are records.

    Utilization is a record only for some owners, so it is written `RESOURCE/NAME`, or `/NAME` for nodes."""
    utilization = (f"{owner.name}/{name}" for owner, name in cluster.cached(_written_utilization))
    return tuple(sorted({*cluster.cached(_attribute_patterns), *utilization}))


def _attribute_patterns(cluster: Pacemaker) -> frozenset[str]:
    # Of the attributes named after a resource, only its data status is permanent.
    of_services = (
        pattern
        for pattern in agent_attributes(cluster)
        if pattern.removesuffix("-*") not in cluster.resources
    )
    of_others = (
        pattern
        for resource in cluster.primitives
        for pattern in _WRITTEN_IF_CONFIGURED.get(_agent_type(resource), ())
    )
    return frozenset((*AUTOMATIC_PROPERTIES, *_WRITTEN_BY_AGENTS, *of_services, *of_others))


def _agent_type(resource: Resource) -> str:
    return resource.agent.type if resource.agent and resource.agent.class_ == "ocf" else ""


def _written_utilization(pacemaker: Pacemaker) -> frozenset[tuple[ObjectKey, str]]:
    """Returns the owner and the name of each utilization that an agent sets or removes."""
    written = set()
    for resource in pacemaker.primitives:
        agent = _agent_type(resource)
        owner = _EVERY_NODE if agent == "NodeUtilization" else ObjectKey("resources", resource.id)
        for name, switch, default in _UTILIZATION_SWITCHES.get(agent, ()):
            setting = resource.param(switch)
            if (setting.value if setting else default) in _TRUE_FOR_AGENTS:
                written.add((owner, name))
    return frozenset(written)


def find_records(
    configuration: Element, cluster: Pacemaker, wanted: Element | None = None
) -> Iterator[ClusterRecord]:
    """Yields the parts of a configuration that the cluster or its agents write themselves.

    Utilization is a record only if an agent writes it both now and in the `wanted` configuration, which by
    default is `configuration`. So one change can end the automatic value and set another."""
    names = re.compile("|".join(map(translate, cluster.cached(_attribute_patterns))))
    if utilization := cluster.cached(_written_utilization):
        utilization &= _written_utilization(
            Pacemaker(wanted or configuration, cluster.target, notation="cib")
        )
    for key, owner in config_objects(configuration).items():
        if key.section in ("crm_config", "nodes"):
            for nvset in owner.all("cluster_property_set", "instance_attributes"):
                for pair in nvset.all("nvpair"):
                    if names.match(pair.get("name") or ""):
                        yield ClusterRecord(key, nvset, pair)
        for nvset in owner.all("utilization"):
            for pair in nvset.all("nvpair"):
                if (_EVERY_NODE if owner.tag == "node" else key, pair.get("name")) in utilization:
                    yield ClusterRecord(key, nvset, pair)
    for section in configuration.all("constraints"):
        for location in section.all("rsc_location"):
            if location.id.startswith("drbd-fence-by-"):
                resource = ObjectKey("resources", location.get("rsc") or "")
                yield ClusterRecord(resource, section, location)


def remove_cluster_records(
    configuration: Element, cluster: Pacemaker, wanted: Element | None = None
) -> None:
    for _, parent, element in list(find_records(configuration, cluster, wanted)):
        parent.children = [child for child in parent.children if child is not element]


def copy_cluster_records(cluster: Pacemaker, into: Element) -> None:
    """Replaces a configuration's version of the records with the cluster's own, for each owner that it
    has. They keep their IDs, their sets and their positions."""
    for tag in ("crm_config", "constraints"):
        if into.first(tag) is None:
            into.children = [*into.children, Element(tag, into.source, 0, 0)]
    replaced, objects = list(find_records(into, cluster)), config_objects(into)
    remove_cluster_records(into, cluster)
    for key, parent, record in find_records(cluster.configuration, cluster, into):
        if key in objects:
            is_pair = record.tag == "nvpair"
            target = _same_set(objects[key], parent) if is_pair else next(into.all("constraints"))
            index = parent.children.index(record)
            target.children = [
                *target.children[:index],
                deep_copy(record),
                *target.children[index:],
            ]
    for key, parent, record in replaced:
        if record.tag == "nvpair" and not parent.children:
            objects[key].children = [part for part in objects[key].children if part is not parent]


def copy_properties(cluster: Element, into: Element, names: Collection[str]) -> None:
    """Adds the cluster's properties with these names to a configuration, unless that sets them itself."""
    if into.first("crm_config") is None:
        into.children = [*into.children, Element("crm_config", into.source, 0, 0)]
    section = next(into.all("crm_config"))
    stated = {pair.get("name") for pair in section.walk()}
    for nvset in (nvset for actual in cluster.all("crm_config") for nvset in actual.children):
        for pair in nvset.all("nvpair"):
            if pair.get("name") in names and pair.get("name") not in stated:
                target = _same_set(section, nvset)
                target.children = [*target.children, deep_copy(pair)]


def _same_set(owner: Element, nvset: Element) -> Element:
    """Returns the owner's set with the ID of `nvset`, and adds one without pairs if there is none."""
    same = next((child for child in owner.all(nvset.tag) if child.id == nvset.id), None)
    if same is None:
        same = copy_without_children(nvset)
        same.children = list(map(deep_copy, nvset.all("rule")))
        owner.children = [*owner.children, same]
    return same


def is_defined_property(name: str, target: Target) -> bool:
    """Returns whether Pacemaker defines a cluster property, under any of its names."""
    names = options.property_names(name, target)
    return any(options.option(Place.PROPERTY, alias, target) for alias in names)
