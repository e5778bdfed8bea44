"""The one assumption about a node that joins: its agents will set the attributes that its peers have.

No agent runs in a simulation. Without this, a rule about `pingd` would hide every move to that node."""

from __future__ import annotations

from collections.abc import Collection

from hadoctor.facts.node.replication import score_attribute
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.node_attributes import attribute_readers, marker_attributes
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.repair.observe.health import ResourceHealth
from hadoctor.scheduler import cib_xml
from hadoctor.scheduler.initial_cib import PROBLEM_PREFIXES


def with_attributes_of_peers(state: ResourceHealth, joining: Collection[str]) -> bytes:
    """Returns the CIB in which the joining nodes have the highest value of each attribute of the others."""
    pacemaker = state.pacemaker
    scores = {score_attribute(primitive.id) for primitive in pacemaker.primitives}
    peers = sorted(state.cluster.online_names.difference(joining))
    of_peers = [cib_xml.attributes(state.cib, peer) for peer in peers]
    cib = state.cib
    for name in sorted(scores | _read_by_rules(pacemaker)):
        known = [attributes[name] for attributes in of_peers if name in attributes]
        if not known:
            continue
        highest = max(known, key=lambda value: values.score(value) or 0)
        for node in joining:
            cib = cib_xml.with_attribute(cib, node, name, highest)
    return cib


def with_equal_attributes(cib: bytes, pacemaker: Pacemaker) -> bytes:
    """Makes the same assumption if the peers cannot be read. A ban that only depends on such attributes
    then treats all nodes alike. As the services run somewhere, it bans none."""
    names = _read_by_rules(pacemaker)
    bans = []
    for rule in (rule for location in pacemaker.locations for rule in location.rules):
        read = {part.get("attribute") for part in rule.walk() if part.tag != "rule"}
        if read <= names and (rule.get("score") or "").startswith("-"):
            bans.append(rule.id)
    return cib_xml.with_neutral_rules(cib, bans)


def _read_by_rules(pacemaker: Pacemaker) -> set[str]:
    """Returns the transient attributes in rules, apart from those that the simulation sets itself."""
    markers = {marker.name for marker in marker_attributes(pacemaker).values()}
    names = attribute_readers(pacemaker).keys() - markers
    return {name for name in names if not name.startswith(("#", *PROBLEM_PREFIXES))}
