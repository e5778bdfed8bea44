"""Removes from a configuration what slows down a simulation without affecting its result.

A simulation records every action in the CIB, which takes longer the larger the CIB is: with a
thousand resources, their probes and recurring monitors alone take a minute or more. These actions
only check state, and the simulation already knows the results: nothing runs before the start, and
nothing fails."""

from __future__ import annotations

from hadoctor.model.cib.element_copies import deep_copy
from hadoctor.model.pacemaker import values
from hadoctor.syntax.element import Element, Value
from hadoctor.target import Target

PROBES_PROPERTY = "enable-startup-probes"
PROPERTY_SET_ID = "hadoctor-verdict"


def without_monitors(configuration: Element, target: Target) -> Element:
    """Returns a copy of the configuration without recurring operations, and with probes disabled.

    Anything that is referenced from elsewhere in the configuration is kept."""
    copy = deep_copy(configuration)
    used = {
        name.text
        for element in copy.walk()
        if (name := element.attributes.get("id-ref")) is not None
    }
    for element in copy.walk():
        if element.tag == "operations":
            element.children = [
                op
                for op in element.children
                if not _is_recurring(op, target) or any(child.id in used for child in op.walk())
            ]
    for section in copy.all("crm_config"):
        for nvset in section.children:
            nvset.children = [
                child
                for child in nvset.children
                if child.get("name") != PROBES_PROPERTY or child.id in used
            ]
        section.children.append(_no_probes_property_set(section))
    return copy


def _is_recurring(op: Element, target: Target) -> bool:
    return op.tag == "op" and bool(values.interval(op.get("interval") or "0", target))


def _no_probes_property_set(section: Element) -> Element:
    nvset = Element("cluster_property_set", section.source, section.start, section.end)
    nvset.attributes["id"] = Value(PROPERTY_SET_ID)
    pair = Element("nvpair", section.source, section.start, section.end)
    attributes = {
        "id": f"{PROPERTY_SET_ID}-{PROBES_PROPERTY}",
        "name": PROBES_PROPERTY,
        "value": "false",
    }
    pair.attributes.update({name: Value(text) for name, text in attributes.items()})
    nvset.children.append(pair)
    return nvset
