"""Finds the `<configuration>` in CIB XML, and the reasons why Pacemaker would reject it."""

from __future__ import annotations

from itertools import islice
from typing import NamedTuple

from hadoctor.model.refusal import MAX_REFUSALS, ConfigRefusal, RefusalStage, RefusalTopic
from hadoctor.source import Source
from hadoctor.syntax.element import Element, SizeBudget
from hadoctor.syntax.xml import XmlProblem, parse
from hadoctor.target import DEFAULT_TARGETS, Release, Target, Targets, release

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
        return LoadedCib(root, None, None, (), False, f"XML with <{root.tag}>, not a CIB")
    configuration = root if root.tag == "configuration" else root.first("configuration")
    cib = root if root.tag == "cib" else None
    if configuration is not None and document.complete:
        refusals += _schema_refusals(cib, configuration, targets)
    return LoadedCib(
        root,
        cib,
        configuration,
        tuple(refusals),
        document.complete,
        fragment=root is not document.root,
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


_SCHEMA_VERSIONS = (
    *("1.0 1.2 1.3 2.0 2.1 2.2 2.3 2.4 2.5 2.6 2.7 2.8 2.9 2.10".split()),
    *("3.0 3.1 3.2 3.3 3.4 3.5 3.6 3.7 3.8 3.9 3.10 4.0".split()),
)
SCHEMA_NAMES = tuple(f"pacemaker-{text}" for text in _SCHEMA_VERSIONS)
_SCHEMA_RELEASES = (
    ("pacemaker-4.0", "3.0"),
    ("pacemaker-3.10", "2.1.8"),
    ("pacemaker-3.9", "2.1.5"),
    ("pacemaker-3.8", "2.1.3"),
    ("pacemaker-3.7", "2.1"),
    ("pacemaker-3.5", "2.0.5"),
    ("pacemaker-3.3", "2.0.4"),
    ("pacemaker-3.2", "2.0.1"),
    ("pacemaker-3.1", "2.0"),
)
"""Each schema that some release of Pacemaker shipped as its newest, with the first such release."""
SHIPPED_SCHEMAS = tuple(name for name, _ in _SCHEMA_RELEASES)
"""The names of those schemas, newest first. Simulations choose among them for the CIB that they build."""
_FEATURE_SETS = (
    ("3.20.5", "3.0.2"),
    ("3.20.1", "3.0.1"),
    ("3.20.0", "3.0.0"),
    ("3.19.6", "2.1.9"),
    ("3.19.5", "2.1.8"),
    ("3.19.0", "2.1.7"),
    ("3.17.4", "2.1.6"),
    ("3.16.1", "2.1.5"),
    ("3.15.0", "2.1.3"),
    ("3.11.0", "2.1.2"),
    ("3.10.2", "2.1.1"),
    ("3.10.0", "2.1.0"),
    ("3.6.1", "2.0.5"),
    ("3.3.0", "2.0.4"),
    ("3.2.0", "2.0.3"),
    ("3.1.0", "2.0.0"),
)
"""Each value of `crm_feature_set`, with the first release that has it."""
NEWEST_FEATURE_SET = _FEATURE_SETS[0][0]
"""The newest known feature set; rule PCM009 compares that of a CIB with it."""


def schema_version(name: str) -> tuple[int, int]:
    """Returns the version in the name of a schema as numbers, for comparisons."""
    major, _, minor = name.removeprefix("pacemaker-").partition(".")
    return int(major), int(minor)


def schema_version_text(name: str) -> str:
    """Returns the version in the name of a schema as text: `3.9` for `pacemaker-3.9`."""
    return name.removeprefix("pacemaker-")


def is_translated_schema(name: str | None) -> bool:
    """Returns whether Pacemaker 2 and 3 convert a CIB with this schema each time they read it."""
    return name in SCHEMA_NAMES and schema_version(name) < (3, 0)


def newest_schema(target: Target) -> str:
    """Returns the name of the newest schema that a release of Pacemaker has."""
    return next(
        (name for name, since in _SCHEMA_RELEASES if target.since(since)), SHIPPED_SCHEMAS[-1]
    )


def feature_set(target: Target) -> str:
    """Returns the value of `crm_feature_set` that a release of Pacemaker writes."""
    return next(features for features, since in _FEATURE_SETS if target.since(since))


def first_release_with_schema(name: str) -> Release:
    """Returns the first release that has the schema `name`, which must be in `SCHEMA_NAMES`."""
    return min(
        release(since)
        for schema, since in _SCHEMA_RELEASES
        if schema_version(schema) >= schema_version(name)
    )


def first_release_with_feature_set(features: Release) -> Release:
    """Returns the first release that writes this feature set, or else the closest known one below it.

    The result is empty for the feature sets of releases before 2.0."""
    return next(
        (release(since) for known, since in _FEATURE_SETS if release(known) <= features), ()
    )


def may_have_features_of(target: Target, since: Release) -> bool:
    """Returns whether the target may have a schema or feature set that was added in the release `since`.

    Distributions backport both within a series such as 2.1. So only the series (the first two numbers) is
    compared, unless the user asked for an exact release."""
    return since <= target.release if target.pinned else since[:2] <= target.release[:2]


def is_outdated_schema(name: str, target: Target) -> bool:
    """Returns whether a schema has an older major version than the target's newest schema. Pacemaker
    converts such a CIB."""
    return schema_version(name)[0] < schema_version(newest_schema(target))[0]
