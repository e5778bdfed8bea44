"""Compares what hadoctor reads from the output of `pcs config` with the CIB that it was printed from.
`statements` is the exact list of what the output cannot carry."""

from __future__ import annotations

from collections import Counter
from xml.etree import ElementTree

from hadoctor import check_text
from hadoctor.collect.inputs.pacemaker import from_output
from hadoctor.source import Source
from hadoctor.syntax.xml_output import canonical
from hadoctor.target import DEFAULT_TARGETS
from tests.pcs.oracle import NAMED

LISTS = ("instance_attributes", "meta_attributes", "utilization", "cluster_property_set")
ORDERED = ("group", "rsc_order", "rsc_colocation", "resource_set")
SPELLINGS = {"master": "promoted", "slave": "unpromoted", "+infinity": "infinity"}
SPELLINGS |= dict.fromkeys(("true", "yes", "on"), "1") | dict.fromkeys(("false", "no", "off"), "0")


def read(text):
    return from_output(Source("output.txt", text.encode()), DEFAULT_TARGETS)


def model(text):
    return canonical(read(text)[1].configuration)


def findings(text, name="output.txt"):
    report = check_text(text, f"/nonexistent/{name}")
    assert not report.broken
    assert not any(one.error for one in report.inputs), report.inputs
    return Counter(one.code for one in report.findings)


def statements(xml, *, new_wording):
    """The resources, constraints and so on, each as a text without what pcs does not print."""
    root = next(ElementTree.fromstring(xml).iter("configuration"))
    for master in root.iter("master"):
        _as_clone(master)
    # pcs config leaves out the ACLs, and shows only the names of the nodes.
    found = [f"node {one.get('uname')}" for one in root.iter("node") if one.get("type") != "remote"]
    for section in root:
        if section.tag not in ("nodes", "acls"):
            shown = (one for one in _children(section) if _is_shown(one, new_wording))
            found += [f"{section.tag} {_text(one, new_wording)}" for one in shown]
    return sorted(found)


def _as_clone(master):
    master.tag = "clone"
    if master.find("meta_attributes") is None:
        ElementTree.SubElement(master, "meta_attributes")
    ElementTree.SubElement(
        master.find("meta_attributes"), "nvpair", name="promotable", value="true"
    )


def _is_shown(element, new_wording):
    sets = element.findall("resource_set")
    if element.tag == "rsc_location":
        return not sets or (new_wording and element.find("rule") is not None)
    # The new wording sorts the members of a set by name.
    in_order = (one for one in sets if len(one) > 1 and one.get("sequential") not in ("false", "0"))
    return not (new_wording and element.tag != "rsc_ticket" and any(in_order))


def _children(element):
    """Only the first list of each kind is printed, except for defaults."""
    for one in element:
        if one.tag == "select" or one.get("name") == "cluster-name":
            continue  # Before 0.12.1 pcs does not print the first; it takes the second from corosync.
        later = element.find(one.tag) is not one and not element.tag.endswith("_defaults")
        if one.tag not in LISTS or (len(one) and not later):
            yield one


def _text(element, new_wording):
    attributes = dict(element.items())
    tag = element.tag
    if "masters" in attributes:
        attributes["promoted-max"] = attributes.pop("masters")
    if tag not in NAMED:
        attributes.pop("id", None)
    if tag == "rsc_order" and "score" not in attributes and not len(element):
        attributes.setdefault("kind", "Mandatory")
    if tag == "rsc_order" and attributes.get("symmetrical") in ("true", "1"):
        del attributes["symmetrical"]
    if tag == "rsc_colocation" and new_wording:
        attributes.pop("node-attribute", None)
    if tag != "nvpair":
        attributes = {k: SPELLINGS.get(v.lower(), v.lower()) for k, v in attributes.items()}
    inside = [_text(one, new_wording) for one in _children(element)]
    if tag not in ORDERED or attributes.get("sequential") == "0":
        inside.sort()
    inside.sort(key=lambda text: not text.startswith(LISTS))
    return f"{tag} {sorted(attributes.items())} [{', '.join(inside)}]"
