"""Knows what the output of `pcs config` leaves out, so that this does not count as a difference."""

from __future__ import annotations

import re

from hadoctor.syntax.element import Element

_NOT_PRINTED = {
    ("node", "instance_attributes"): "node attributes",
    ("node", "utilization"): "the nodes' utilization",
    ("configuration", "acls"): "ACLs",
    ("alert", "select"): "the filters of alerts",
    ("op", "meta_attributes"): "the meta attributes of operations",
    ("cluster_property_set", "rule"): "the rules of properties",
}
"""The names of these parts, by the tags of parent and child. Some versions of pcs do print them."""
_NOT_PRINTED_BEFORE_0_11 = {
    ("primitive", "utilization"): "the resources' utilization",
    ("configuration", "tags"): "tags",
}


def remove_unshown(cluster: Element, printed: Element) -> tuple[str, ...]:
    """Removes from the cluster's configuration the kinds of elements that pcs may have left out of the
    printed one. Returns their names, if the cluster has any."""
    is_old_layout = re.search(rb"(?m)^ +Operations: \w+ \w", printed.source.data)
    titles = _NOT_PRINTED | (_NOT_PRINTED_BEFORE_0_11 if is_old_layout else {})
    shown = {
        (parent.tag, child.tag)
        for parent in printed.walk()
        for child in parent.children
        if child.children
    }
    removed: dict[str, None] = {}
    for parent in cluster.walk():
        for child in list(parent.children):
            kind = parent.tag, child.tag
            if kind in titles and kind not in shown and child.children:
                parent.children.remove(child)
                removed[titles[kind]] = None
            elif kind == ("op", "instance_attributes") and not is_old_layout:
                kept = [pair for pair in child.children if pair.get("name") == "OCF_CHECK_LEVEL"]
                if kept != child.children:
                    child.children = kept
                    removed["the parameters of operations"] = None
    # Of some constraints with sets, pcs prints too little to read them. Only their IDs can be compared.
    unread = set(re.findall(r"(?:id:|Set Constraint: )([\w.-]+)", printed.source.text))
    unread -= {element.id for element in printed.walk()}
    for section in cluster.all("constraints"):
        for constraint in list(section.children):
            if constraint.id in unread and constraint.first("resource_set"):
                section.children.remove(constraint)
                removed[f"all of the constraint '{constraint.id}'"] = None
    return tuple(removed)
