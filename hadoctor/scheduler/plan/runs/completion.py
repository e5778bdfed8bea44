"""Completes the configuration of a run with what only the cluster can tell: its nodes, the values of unknown
variables, and the default operations of its agents."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.facts.subject import Subject
from hadoctor.model.cib.element_copies import deep_copy
from hadoctor.model.mask import MASK
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pcs.operations import has_known_defaults, is_default_in_some_version
from hadoctor.model.versions.parts import NVSET_TAGS, ObjectKey, config_objects
from hadoctor.model.versions.records import AUTOMATIC_PROPERTIES, copy_properties
from hadoctor.scheduler.plan.runs import Run, RunKind, UnknownValues
from hadoctor.source import Span
from hadoctor.syntax.derived import original_span
from hadoctor.syntax.element import Element, Value

_KEPT_BY_THE_ROLE = {*AUTOMATIC_PROPERTIES, "stonith-watchdog-timeout", "fencing-watchdog-timeout"}
"""The role deletes all other properties, and all attributes of the nodes."""
_ROLE_ALSO = "the variables for corosync, SBD and the keys, whose change can restart the cluster"
_COMMANDS_ALSO = "corosync.conf, and the commands that set up, start or stop the cluster"
_SECTION_TITLES = {
    "crm_config": "the cluster",
    "rsc_defaults": "the resource defaults",
    "op_defaults": "the operation defaults",
    "fencing-topology": "a fencing level",
}
_NAMED_BY_ID = ("primitive", "group", "clone", "master", "bundle")


class Gap(NamedTuple):
    """Something that was not compared."""

    text: str
    at: Span | None = None
    hides_effects: bool = False
    """Whether it is a new setting, whose unknown value decides what the cluster does."""


class CompletedRun(NamedTuple):
    kind: RunKind
    subject: Subject
    gaps: tuple[Gap, ...]
    with_misspellings: tuple[Subject, ...]


def complete(run: Run, cluster: Pacemaker) -> CompletedRun:
    stated = run.subject.facts.get(Pacemaker)
    assert isinstance(stated, Pacemaker)
    wanted = deep_copy(stated.configuration)
    copies = dict(zip(stated.configuration.walk(), wanted.walk(), strict=True))
    unknown = {copies[element]: names for element, names in run.unknown.items()}
    gaps = list(_take_unknown_values(wanted, cluster.configuration, unknown))
    if stated.notation == "pcs":
        gaps += _take_default_operations(wanted, cluster.configuration)
    _take_nodes(wanted, cluster, run.kind)
    if run.kind is RunKind.ROLE:
        copy_properties(cluster.configuration, wanted, _KEPT_BY_THE_ROLE)
    gaps.append(Gap(_ROLE_ALSO if run.kind is RunKind.ROLE else _COMMANDS_ALSO))
    facts = run.subject.facts.with_({Pacemaker: stated.with_configuration(wanted)})
    return CompletedRun(
        run.kind,
        run.subject._replace(facts=facts),
        tuple(dict.fromkeys(gaps)),
        run.with_misspellings,
    )


def _take_unknown_values(
    wanted: Element, cluster: Element, unknown: UnknownValues
) -> Iterator[Gap]:
    """Gives each unknown attribute the cluster's value, or else the mask."""
    counterparts = _Counterparts(wanted, cluster, unknown).found
    owners = {
        element: _title_of(key, item)
        for key, item in config_objects(wanted).items()
        for element in item.walk()
    }
    parameters = {
        pair
        for resource in wanted.walk()
        if resource.tag == "primitive"
        for nvset in resource.all("instance_attributes")
        for pair in nvset.children
    }
    for element, names in unknown.items():
        counterpart = counterparts.get(element)
        for name in names:
            value = counterpart.get(name) if counterpart else None
            at = original_span(element.place(name))
            title = element.get("name") if element.tag == "nvpair" else name
            owner = owners[element]
            text = f"{title} of {owner}, which has an unknown value in {at.source.name}:{at.line}"
            yield Gap(text, at, value is None and element not in parameters)
            element.attributes[name] = element.attributes[name].with_text(
                MASK if value is None else value
            )


def _title_of(key: ObjectKey, element: Element) -> str:
    # The ID of a constraint may be made up.
    if resource := element.get("rsc") or element.get("then"):
        return f"a constraint on '{resource}'"
    return _SECTION_TITLES.get(key.section, f"'{key.name}'")


class _Counterparts:
    """Finds the cluster's element for each one that has an unknown value."""

    def __init__(self, wanted: Element, cluster: Element, unknown: UnknownValues) -> None:
        self.found: dict[Element, Element] = {}
        self._unknown = unknown
        self._resources = config_objects(cluster)
        self._match_children(wanted, cluster)

    def _match_children(self, wanted: Element, actual: Element | None) -> None:
        free = list(actual.children) if actual else []
        # Known elements choose first, so that an unknown value does not take their counterpart.
        for child in sorted(wanted.children, key=self._has_unknown_value):
            if child.tag in _NAMED_BY_ID:
                match = self._resources.get(ObjectKey("resources", child.id))
            else:
                alike = (other for other in free if _identity(other) == _identity(child))
                match = max(alike, key=lambda other: self._likeness(child, other), default=None)
                free = [other for other in free if other is not match]
            if match:
                self.found[child] = match
            if self._has_unknown_value(child):
                self._match_children(child, match)

    def _has_unknown_value(self, element: Element) -> bool:
        return any(part in self._unknown for part in element.walk())

    def _likeness(self, wanted: Element, actual: Element) -> int:
        """Returns how many known values two elements and their descendants have in common."""
        ours, theirs = (
            {
                (part.tag, part.get("name"), name, value.text)
                for part in side.walk()
                for name, value in part.attributes.items()
                if name not in self._unknown.get(part, ())
            }
            for side in (wanted, actual)
        )
        return len(ours & theirs)


def _identity(element: Element) -> tuple[str | None, ...]:
    names = ("name", "uname", "rsc", "rsc-pattern", "with-rsc", "first", "then", "attribute")
    return element.tag, *map(element.get, names)


def _take_default_operations(wanted: Element, cluster: Element) -> Iterator[Gap]:
    """pcs copies operations from the agent on the node, which may not be the version that hadoctor knows."""
    resources = config_objects(cluster)
    for key, primitive in config_objects(wanted).items():
        section, actual = primitive.first("operations"), resources.get(key)
        if section is None or actual is None or actual.get("type") != primitive.get("type"):
            continue
        # An operation that pcs adds has no text.
        stated = [op for op in section.children if op.start != op.end]
        added = [op for op in section.children if op.start == op.end]
        names = {op.get("name") for op in stated}
        present = [
            op
            for operations in actual.all("operations")
            for op in operations.all("op")
            if op.get("name") not in names
        ]
        if primitive.get("class") != "stonith" and not has_known_defaults(primitive):
            if present:
                section.children = [*stated, *map(deep_copy, present)]
                yield Gap(f"the default operations of '{key.name}', whose agent is unknown")
            continue
        for op in added:
            same = (
                other
                for other in present
                if (other.get("name"), other.get("role")) == (op.get("name"), op.get("role"))
            )
            for other in same:
                if is_default_in_some_version(primitive, other):
                    for name in ("interval", "timeout"):
                        if name in op.attributes and (value := other.get(name)):
                            op.attributes[name] = op.attributes[name].with_text(value)
                    present.remove(other)
                    break


def _take_nodes(wanted: Element, cluster: Pacemaker, kind: RunKind) -> None:
    """The inventory or a variable has the nodes, so the files only say which attributes they have."""
    section = _section(wanted, "nodes")
    if kind is not RunKind.ROLE and not section.children:
        return
    section.children = [node for node in section.children if any(node.all(*NVSET_TAGS))]
    stated = {node.get("uname") for node in section.children}
    for node in (node.element for node in cluster.nodes if node.name not in stated):
        entry = Element("node", wanted.source, 0, 0)
        entry.attributes = {name: Value(value.text) for name, value in node.attributes.items()}
        section.children.append(entry)


def _section(configuration: Element, tag: str) -> Element:
    if configuration.first(tag) is None:
        configuration.children.append(Element(tag, configuration.source, 0, 0))
    return next(configuration.all(tag))
