"""Removes from a configuration what slows down a simulation without affecting its result.

A simulation records every action in the CIB, which takes longer the larger the CIB is: with a
thousand resources, their probes and recurring monitors alone take a minute or more. These actions
only check state, and the simulation already knows the results: nothing runs before the start, and
nothing fails.
"""

from __future__ import annotations

from hadoctor.model.crm.copying import deep
from hadoctor.model.pacemaker import values
from hadoctor.syntax.element import Element, Value
from hadoctor.target import Target

PROBES = "enable-startup-probes"
SET = "hadoctor-verdict"


def lean(configuration: Element, target: Target) -> Element:
    """A copy; anything that is referenced from elsewhere in the configuration is kept."""
    copy = deep(configuration)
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
                if not _recurs(op, target) or any(one.id in used for one in op.walk())
            ]
    for section in copy.all("crm_config"):
        for pairs in section.children:
            pairs.children = [p for p in pairs.children if p.get("name") != PROBES or p.id in used]
        section.children.append(_no_probes(section))
    return copy


def _recurs(op: Element, target: Target) -> bool:
    return op.tag == "op" and bool(values.interval(op.get("interval") or "0", target))


def _no_probes(section: Element) -> Element:
    made = Element("cluster_property_set", section.source, section.start, section.end)
    made.attributes["id"] = Value(SET)
    pair = Element("nvpair", section.source, section.start, section.end)
    named = {"id": f"{SET}-{PROBES}", "name": PROBES, "value": "false"}
    pair.attributes.update({name: Value(text) for name, text in named.items()})
    made.children.append(pair)
    return made
