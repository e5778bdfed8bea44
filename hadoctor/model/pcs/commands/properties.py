"""The pcs commands that set cluster properties and the attributes of nodes.

Each handler applies one command to a model of the CIB."""

from __future__ import annotations

from collections.abc import Sequence

from hadoctor.model.pcs.arguments import (
    implied_setting,
    option_value,
    parse_pairs,
    sorted_by_name,
)
from hadoctor.model.pcs.cib import Cib, OldForm
from hadoctor.model.pcs.commands import command
from hadoctor.syntax.element import Element
from hadoctor.syntax.pcs import Invocation, PcsPair, Word

_PROPERTY_SET_ID = "cib-bootstrap-options"


@command("property set")
def set_properties(cib: Cib, invocation: Invocation) -> None:
    _change_properties(cib, invocation, parse_pairs(invocation.words))


@command("property unset")
def unset_properties(cib: Cib, invocation: Invocation) -> None:
    _change_properties(
        cib, invocation, [implied_setting(word.text, "", word.at) for word in invocation.words]
    )


@command("acl enable", "acl disable")
def switch_acls(cib: Cib, invocation: Invocation) -> None:
    value = "true" if invocation.name[1].text == "enable" else "false"
    _change_properties(cib, invocation, [implied_setting("enable-acl", value, invocation.at)])


def _change_properties(cib: Cib, invocation: Invocation, settings: Sequence[PcsPair]) -> None:
    """Sets cluster properties, or node attributes if the command has the old option `--node`."""
    if node_name := option_value(invocation, "--node"):
        instead = f"node attribute {node_name.text} NAME=VALUE"
        at = invocation.options["--node"].at
        cib.notices.old_forms.append(OldForm(at, "a property with --node", "0.10", instead))
        set_for_node(cib, node_name, "instance_attributes", settings)
        return
    nvset = cib.find(_PROPERTY_SET_ID, "cluster_property_set")
    if nvset is None and any(pair.value.text for pair in settings):
        nvset = cib.add(
            cib.section("crm_config"),
            "cluster_property_set",
            invocation.at,
            {"id": _PROPERTY_SET_ID},
        )
    if nvset is not None:
        cib.set_pairs(nvset, settings)


@command("node attribute")
def node_attribute(cib: Cib, invocation: Invocation) -> None:
    if len(invocation.words) > 1:
        set_for_node(
            cib, invocation.words[0], "instance_attributes", parse_pairs(invocation.words[1:])
        )


@command("node utilization")
def node_utilization(cib: Cib, invocation: Invocation) -> None:
    if len(invocation.words) > 1:
        set_for_node(
            cib,
            invocation.words[0],
            "utilization",
            sorted_by_name(parse_pairs(invocation.words[1:])),
        )


def set_for_node(cib: Cib, name: Word, tag: str, settings: Sequence[PcsPair]) -> None:
    owner = ensure_node(cib, name)
    nvset = owner.first(tag)
    if nvset is None:
        id_ = f"nodes-{owner.id}-utilization" if tag == "utilization" else f"nodes-{owner.id}"
        nvset = cib.add(owner, tag, settings[0].at, {"id": cib.new_id(id_)})
    cib.set_pairs(nvset, settings)


def ensure_node(cib: Cib, name: Word) -> Element:
    """Returns the node with this name, and adds it if it is missing. Only the cluster knows the id of a
    node, so the name serves as its id, as in crm text."""
    nodes = cib.section("nodes")
    existing = next(
        (child for child in cib.scan_children(nodes) if child.get("uname") == name.text), None
    )
    return existing or cib.add(nodes, "node", name.at, {"id": name.text, "uname": name})
