"""The SAP instances of a configuration."""

import re
from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.agent_info import is_agent
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resource_pairs import ConstraintPair
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.settings import Setting, setting_text

_INSTANCE_NAME = re.compile(r"([A-Z][A-Z0-9]{2})_([A-Z]+)([0-9]{2})_[\w.-]+")


class Instance(NamedTuple):
    """A SAPInstance resource, with the parts of an InstanceName such as EN2_ASCS00_sapascs."""

    resource: Resource
    name: Setting
    """The parameter InstanceName."""
    sid: str
    """The SAP system ID: EN2 in the example."""
    kind: str
    """The type of the instance, such as ASCS or ERS."""
    number: str
    """The two-digit instance number."""


def sap_instances(pacemaker: Pacemaker) -> Iterator[Instance]:
    """Yields the SAPInstance resources. Skips clones, in which one resource is both ASCS and ERS."""
    for service in pacemaker.services:
        name = service.param("InstanceName")
        if name and not service.clone and is_agent(service, "ocf:heartbeat:SAPInstance"):
            parts = _INSTANCE_NAME.fullmatch(setting_text(name))
            if parts:
                yield Instance(service, name, parts[1], parts[2], parts[3])


def enqueue_pairs(pacemaker: Pacemaker) -> Iterator[tuple[Resource, Resource]]:
    """Yields the ASCS (or SCS) and the ERS of each system that has exactly one of each.

    In a template, any part of InstanceName may be a placeholder. If it does not tell the type of the instance,
    IS_ERS or the id of the resource does, and all such instances count as one system."""
    systems: dict[str, tuple[list[Resource], list[Resource]]] = {}
    for service in pacemaker.services:
        if service.clone or not is_agent(service, "ocf:heartbeat:SAPInstance"):
            continue
        name = setting_text(service.param("InstanceName"))
        if parts := re.match(r"([^_]+)_(A?SCS|ERS)", name):
            sid, kind = parts.groups()
        elif _INSTANCE_NAME.fullmatch(name):
            continue
        elif values.boolean(setting_text(service.param("IS_ERS"))):
            sid, kind = "", "ERS"
        elif parts := re.search(r"(?<![A-Z])(A?SCS|ERS)", service.id.upper()):
            sid, kind = "", parts[1]
        else:
            continue
        servers, replicators = systems.setdefault(sid, ([], []))
        (replicators if kind == "ERS" else servers).append(service)
    for servers, replicators in systems.values():
        if len(servers) == len(replicators) == 1:
            yield servers[0], replicators[0]


def ties_between(
    pairs: tuple[ConstraintPair, ...], first: Resource, second: Resource
) -> list[ConstraintPair]:
    """Returns the constraint pairs that tie two resources or their groups together, in either direction."""
    return [
        pair
        for pair in pairs
        if {pair.follower.outermost, pair.leader.outermost} == {first.outermost, second.outermost}
    ]
