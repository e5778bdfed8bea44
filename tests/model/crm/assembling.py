"""Reads crm text into a configuration, for the tests of the assembly."""

from __future__ import annotations

from hadoctor.model.crm.assembly import Assembly, assemble
from hadoctor.model.crm.dialect import Dialect
from hadoctor.model.crm.reading import read_statement
from hadoctor.model.refusal import ConfigRefusal
from hadoctor.source import Source
from hadoctor.syntax.crm import parse
from hadoctor.syntax.element import Element
from hadoctor.syntax.xml_output import canonical
from hadoctor.target import CRMSH_TARGETS, PACEMAKER_TARGETS


def assembled(
    text: str, crmsh: str = "4.4", *, session: bool = False, pacemaker: str = "2.1"
) -> Assembly:
    source = Source("cluster.crm", text.encode())
    dialect = Dialect(CRMSH_TARGETS[crmsh], session=session)
    loose: list[Element] = []
    for statement in parse(source).statements:
        element = read_statement(statement, dialect)
        assert not isinstance(element, ConfigRefusal), element.message
        loose.append(element)
    return assemble(loose, source, dialect, pacemaker=PACEMAKER_TARGETS[pacemaker])


def section(assembly: Assembly, tag: str) -> str:
    """The content of one section, as canonical text."""
    found = assembly.configuration.first(tag)
    assert found is not None, f"no {tag}"
    return "".join(map(canonical, found.children))


def messages(assembly: Assembly) -> list[str]:
    return [f"{r.stage.value}: {r.at.text}: {r.message}" for r in assembly.refusals]
