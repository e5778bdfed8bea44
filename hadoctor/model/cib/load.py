"""Finds the `<configuration>` in CIB XML, and the reasons why Pacemaker would reject it."""

from __future__ import annotations

from itertools import islice
from typing import NamedTuple

from hadoctor.model.cib.schemas import NAMES, newest
from hadoctor.model.refusal import MOST_REFUSALS, Refusal, Stage, Topic
from hadoctor.source import Source
from hadoctor.syntax.element import Budget, Element
from hadoctor.syntax.xml import XmlProblem, parse
from hadoctor.target import DEFAULTS, Targets

ROOTS = ("cib", "configuration")
_REQUIRED = ("crm_config", "nodes", "resources", "constraints")
_SECTIONS = {
    **{name: name for name in (*_REQUIRED, "rsc_defaults", "op_defaults", "fencing-topology")},
    **dict.fromkeys(("primitive", "group", "clone", "master", "bundle"), "resources"),
    **dict.fromkeys(("rsc_location", "rsc_colocation", "rsc_order", "rsc_ticket"), "constraints"),
    "cluster_property_set": "crm_config",
}
"""What `cibadmin --scope` prints or takes, with the section that it belongs to."""


class LoadedCib(NamedTuple):
    root: Element | None
    cib: Element | None
    """None if the text begins with `<configuration>`."""
    configuration: Element | None
    refusals: tuple[Refusal, ...]
    complete: bool
    """Whether the text was read to the end."""
    foreign: str = ""
    """What the text is if it is not a CIB."""
    fragment: bool = False
    """Whether the text is only one section or object."""

    @property
    def accepted(self) -> bool:
        return not any(refusal.refused for refusal in self.refusals)


def load(source: Source, targets: Targets = DEFAULTS) -> LoadedCib:
    document = parse(source, Budget(source))
    root = document.root
    refusals = [_problem(problem) for problem in document.problems]
    if root is None:
        return LoadedCib(None, None, None, tuple(refusals), complete=False)
    if root.tag in _SECTIONS:
        root = _configuration_around(root)
    if root.tag not in ROOTS:
        return LoadedCib(root, None, None, (), False, f"XML with <{root.tag}>, not a CIB")
    configuration = root if root.tag == "configuration" else root.first("configuration")
    cib = root if root.tag == "cib" else None
    if configuration is not None and document.complete:
        refusals += _schema(cib, configuration, targets)
    return LoadedCib(
        root,
        cib,
        configuration,
        tuple(refusals),
        document.complete,
        fragment=root is not document.root,
    )


def _configuration_around(part: Element) -> Element:
    def made(tag: str, children: list[Element]) -> Element:
        element = Element(tag, part.source, part.start, part.start)
        element.children = children
        return element

    name = _SECTIONS[part.tag]
    sections = {tag: made(tag, []) for tag in _REQUIRED}
    sections[name] = part if part.tag == name else made(name, [part])
    return made("configuration", list(sections.values()))


def _problem(problem: XmlProblem) -> Refusal:
    if problem.fatal:
        return Refusal(Stage.SYNTAX, problem.message, problem.at)
    # Pacemaker drops text between elements, but rejects a CDATA section.
    stage = Stage.SCHEMA if problem.refused else Stage.LOSS
    return Refusal(stage, problem.message, problem.at, about=Topic.SCHEMA)


def schema_name(cib: Element | None, targets: Targets) -> str | None:
    """The number of the schema that the CIB names (`3.9`), or that of the target if it names none.
    None for an unknown schema."""
    named = None if cib is None else cib.get("validate-with")
    if named is None:
        named = newest(targets.pacemaker)
    return named.removeprefix("pacemaker-") if named in NAMES else None


def _schema(cib: Element | None, configuration: Element, targets: Targets) -> list[Refusal]:
    from hadoctor.model.cib.schema import validate

    name = schema_name(cib, targets)
    return [] if name is None else list(islice(validate(configuration, name), MOST_REFUSALS))
