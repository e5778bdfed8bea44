"""Configurations to print, from the XML of their sections."""

from __future__ import annotations

from hadoctor.model.crm.dump import dump
from hadoctor.source import Source
from hadoctor.syntax.element import Element
from hadoctor.syntax.xml import parse
from hadoctor.target import CRMSH_TARGETS

DUMMY = '<primitive id="{}" class="ocf" provider="heartbeat" type="Dummy"/>'


def configuration(sections: str) -> Element:
    text = f"<configuration>{sections}</configuration>"
    root = parse(Source("cib.xml", text.encode())).root
    assert root is not None
    return root


def shown(sections: str, crmsh: str = "4.4", *, schema: str = "3.9") -> str:
    """The output for a configuration with these sections."""
    return dump(configuration(sections), CRMSH_TARGETS[crmsh], schema=schema)


def resource(inside: str, attributes: str = "") -> str:
    """The resources section with one primitive p."""
    return (
        f'<resources><primitive id="p" class="ocf" provider="heartbeat" type="Dummy"{attributes}>'
        f"{inside}</primitive></resources>"
    )


def parameter(value: str, name: str = "state") -> str:
    """The resources section with a primitive that has one parameter; the value is written as in
    XML."""
    return resource(
        f'<instance_attributes id="l"><nvpair id="n" name="{name}" value="{value}"/>'
        "</instance_attributes>"
    )


def constraint(text: str) -> str:
    return f"<constraints>{text}</constraints>"
