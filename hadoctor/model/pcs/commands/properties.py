"""Cluster properties, and the attributes of nodes."""

from __future__ import annotations

from collections.abc import Sequence

from hadoctor.model.pcs.arguments import implied, in_order, needed, option, pairs
from hadoctor.model.pcs.cib import Cib, OldForm
from hadoctor.model.pcs.commands import command
from hadoctor.syntax.element import Element
from hadoctor.syntax.pcs import Invocation, Pair, Word

_ID = "cib-bootstrap-options"


@command("property set")
def set_properties(cib: Cib, given: Invocation) -> None:
    needed(given, 0, "the property")
    _change(cib, given, pairs(given.words))


@command("property unset")
def unset_properties(cib: Cib, given: Invocation) -> None:
    _change(cib, given, [implied(word.text, "", word.at) for word in given.words])


@command("acl enable")
def enable_acls(cib: Cib, given: Invocation) -> None:
    _change(cib, given, [implied("enable-acl", "true", given.at)])


@command("acl disable")
def disable_acls(cib: Cib, given: Invocation) -> None:
    _change(cib, given, [implied("enable-acl", "false", given.at)])


def _change(cib: Cib, given: Invocation, new: Sequence[Pair]) -> None:
    if node := option(given, "--node"):
        instead = f"node attribute {node.text} NAME=VALUE"
        at = given.options["--node"].at
        cib.notices.old_forms.append(OldForm(at, "a property with --node", "0.10", instead))
        set_for_node(cib, node, "instance_attributes", new)
        return
    around = cib.find(_ID, "cluster_property_set")
    if around is None and any(one.value.text for one in new):
        around = cib.add(cib.section("crm_config"), "cluster_property_set", given.at, {"id": _ID})
    if around is not None:
        cib.set_pairs(around, new)


@command("node attribute")
def node_attribute(cib: Cib, given: Invocation) -> None:
    if len(given.words) > 1:
        set_for_node(cib, given.words[0], "instance_attributes", pairs(given.words[1:]))


@command("node utilization")
def node_utilization(cib: Cib, given: Invocation) -> None:
    if len(given.words) > 1:
        set_for_node(cib, given.words[0], "utilization", in_order(pairs(given.words[1:])))


def set_for_node(cib: Cib, name: Word, tag: str, new: Sequence[Pair]) -> None:
    owner = node(cib, name)
    around = owner.first(tag)
    if around is None:
        id_ = f"nodes-{owner.id}-utilization" if tag == "utilization" else f"nodes-{owner.id}"
        around = cib.add(owner, tag, new[0].at, {"id": cib.new_id(id_)})
    cib.set_pairs(around, new)


def node(cib: Cib, name: Word) -> Element:
    """Only the cluster knows the id of a node, so its name is used instead, as in crm text."""
    nodes = cib.section("nodes")
    found = next((one for one in cib.scanned(nodes) if one.get("uname") == name.text), None)
    return found or cib.add(nodes, "node", name.at, {"id": name.text, "uname": name})
