"""Finds the `<configuration>` in CIB XML, and the reasons why Pacemaker would reject it."""

from __future__ import annotations

from itertools import islice
from typing import NamedTuple

from hadoctor.model.cib.releases import SCHEMA_NAMES, newest_schema
from hadoctor.model.refusal import MAX_REFUSALS, ConfigRefusal, RefusalStage, RefusalTopic
from hadoctor.source import Source
from hadoctor.syntax.element import Element
from hadoctor.syntax.size_budget import SizeBudget
from hadoctor.syntax.xml import XmlProblem, parse
from hadoctor.target import DEFAULT_TARGETS, Targets

ROOT_TAGS = ("cib", "configuration")
_REQUIRED_SECTIONS = ("crm_config", "nodes", "resources", "constraints")
_SECTION_BY_TAG = {
    **{
        name: name
        for name in (*_REQUIRED_SECTIONS, "rsc_defaults", "op_defaults", "fencing-topology")
    },
    **dict.fromkeys(("primitive", "group", "clone", "master", "bundle"), "resources"),
    **dict.fromkeys(("rsc_location", "rsc_colocation", "rsc_order", "rsc_ticket"), "constraints"),
    "cluster_property_set": "crm_config",
}
"""The top-level tags of a CIB fragment, as `cibadmin --scope` prints or accepts it, each with the section
that it belongs to."""


class LoadedCib(NamedTuple):
    """The result of reading CIB XML. `refusals` are the errors in it."""

    root: Element | None
    """The root element; for a fragment, the `<configuration>` that was put around it. None if the text has
    no element."""
    cib: Element | None
    """None if the text begins with `<configuration>`."""
    configuration: Element | None
    refusals: tuple[ConfigRefusal, ...]
    complete: bool
    """Whether the text was read to the end."""
    non_cib_description: str = ""
    """A description of the text if it is not a CIB; otherwise empty."""
    fragment: bool = False
    """Whether the text is only one section or object."""
    early_end: ConfigRefusal | None = None
    """The one of `refusals` which says that the text only lacks end tags."""

    @property
    def accepted(self) -> bool:
        """Returns whether Pacemaker accepts the CIB. Stray text between elements, which it silently drops, is
        no reason for a rejection."""
        return not any(refusal.rejects_configuration for refusal in self.refusals)


def load(source: Source, targets: Targets = DEFAULT_TARGETS) -> LoadedCib:
    """Parses CIB XML and validates its configuration against the schema."""
    document = parse(source, SizeBudget(source))
    root = document.root
    refusals = [_refusal_of_xml_problem(problem) for problem in document.problems]
    if root is None:
        return LoadedCib(None, None, None, tuple(refusals), complete=False)
    if root.tag in _SECTION_BY_TAG:
        root = _wrap_in_configuration(root)
    if root.tag not in ROOT_TAGS:
        return LoadedCib(
            root=root,
            cib=None,
            configuration=None,
            refusals=(),
            complete=False,
            non_cib_description=f"XML with <{root.tag}>, not a CIB",
        )
    configuration = root if root.tag == "configuration" else root.first("configuration")
    cib = root if root.tag == "cib" else None
    if configuration is not None and document.complete:
        refusals += _schema_refusals(cib, configuration, targets)
    early_ends = (problem for problem in document.problems if problem.is_early_end)
    return LoadedCib(
        root,
        cib,
        configuration,
        tuple(refusals),
        document.complete,
        fragment=root is not document.root,
        early_end=next(map(_refusal_of_xml_problem, early_ends), None),
    )


def _wrap_in_configuration(fragment: Element) -> Element:
    """Returns a `<configuration>` that contains only `fragment`, which is one section or object."""

    def new_element(tag: str, children: list[Element]) -> Element:
        element = Element(tag, fragment.source, fragment.start, fragment.start)
        element.children = children
        return element

    name = _SECTION_BY_TAG[fragment.tag]
    sections = {tag: new_element(tag, []) for tag in _REQUIRED_SECTIONS}
    sections[name] = fragment if fragment.tag == name else new_element(name, [fragment])
    return new_element("configuration", list(sections.values()))


def _refusal_of_xml_problem(problem: XmlProblem) -> ConfigRefusal:
    if problem.fatal:
        return ConfigRefusal(RefusalStage.SYNTAX, problem.message, problem.at)
    # Pacemaker drops text between elements, but rejects a CDATA section.
    # LOSS means that this part is silently dropped, while the rest is stored.
    stage = RefusalStage.SCHEMA if problem.rejects_file else RefusalStage.LOSS
    return ConfigRefusal(stage, problem.message, problem.at, about=RefusalTopic.SCHEMA)


def schema_version_of_cib(cib: Element | None, targets: Targets) -> str | None:
    """Returns the version of the schema that the CIB names, such as `3.9`; None if that schema is unknown.

    If the CIB names no schema, the newest one of the target release applies."""
    name = None if cib is None else cib.get("validate-with")
    if name is None:
        name = newest_schema(targets.pacemaker)
    return name.removeprefix("pacemaker-") if name in SCHEMA_NAMES else None


def _schema_refusals(
    cib: Element | None, configuration: Element, targets: Targets
) -> list[ConfigRefusal]:
    # Imported here, so that the tables of the schema are loaded only when a CIB is validated.
    from hadoctor.model.cib.schema import validate

    version = schema_version_of_cib(cib, targets)
    return [] if version is None else list(islice(validate(configuration, version), MAX_REFUSALS))
