"""Builds the configuration that the shell stores from the statements of a file.

The shell reads all statements, gives each object an id, and then creates the objects kind by kind: it
adds missing ids, resolves references to lists, and puts members into their containers and options into
their sets."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Mapping
from typing import NamedTuple

from hadoctor.model.crm import merging
from hadoctor.model.crm.commit_checks import check_constraint_resources, check_fatal_errors
from hadoctor.model.crm.crashes import check_quoted_references, check_round_trip
from hadoctor.model.crm.dialect import Dialect
from hadoctor.model.crm.ids import IdRegistry
from hadoctor.model.crm.members import adopt_members, check_members
from hadoctor.model.crm.merging import merge_node, merge_options
from hadoctor.model.crm.object_kinds import CONTAINERS, KINDS, OPTION_SETS, SECTIONS
from hadoctor.model.crm.objects import CrmObject, CrmObjects, DefinedIds
from hadoctor.model.crm.parameter_names import correct_parameter_names
from hadoctor.model.crm.statement_ids import (
    IdentifiedStatement,
    identified_element,
    identify_statements,
)
from hadoctor.model.refusal import ConfigRefusal
from hadoctor.source import Source
from hadoctor.syntax.element import Element
from hadoctor.target import PACEMAKER_TARGETS, Target


class Assembly(NamedTuple):
    """The result of combining statements. `configuration` is what the shell stores, without any rejected
    parts."""

    configuration: Element
    refusals: tuple[ConfigRefusal, ...]
    """All errors, in text order."""
    objects: Mapping[str, Element]
    """The objects other than nodes by id, as they are in the configuration."""


def assemble(
    elements: Iterable[Element],
    source: Source,
    dialect: Dialect,
    *,
    pacemaker: Target = PACEMAKER_TARGETS["2.1"],
    unread: Collection[str] = (),
) -> Assembly:
    """Combines statements as `crm configure load update` does, or one by one for a session. Their elements
    become parts of the configuration.

    `unread` holds the ids of statements that could not be read. References to them are not reported."""
    assembler = _Assembler(dialect, pacemaker)
    statements = identify_statements(elements, assembler.ids, dialect.session)
    assembler.refusals.extend(statements.refusals)
    assembler.names = DefinedIds(
        {
            identified.id: identified.tag
            for identified in statements.valid
            if identified.tag != "node"
        },
        statements.rejected_ids.union(unread),
    )
    order = statements.valid
    if not dialect.session:
        order = sorted(order, key=lambda identified: KINDS[identified.tag].rank)
    for identified in order:
        assembler.create(identified)
    assembler.refusals.extend(check_members(assembler.objects))
    assembler.refusals.extend(check_constraint_resources(assembler.objects, assembler.names))
    if dialect.crmsh.since("4.6.2"):
        assembler.refusals.extend(check_fatal_errors(assembler.objects, dialect.crmsh))
    if not any(refusal.rejects_configuration for refusal in assembler.refusals):
        assembler.refusals.extend(check_round_trip(assembler.objects, source, dialect.crmsh))
    refusals = sorted(assembler.refusals, key=lambda refusal: (refusal.at.start, refusal.at.end))
    return Assembly(
        build_configuration(assembler.objects, source, pacemaker),
        tuple(refusals),
        {obj.id: obj.element for obj in assembler.objects if not obj.is_node},
    )


class _Assembler:
    """The configuration under construction, and the errors so far."""

    def __init__(self, dialect: Dialect, pacemaker: Target) -> None:
        self.crmsh = dialect.crmsh
        self.pacemaker = pacemaker
        self.ids = IdRegistry(dialect.crmsh)
        self.objects = CrmObjects()
        self.names = DefinedIds({}, ())
        """The ids that the whole text defines, including those of objects that are not created yet."""
        self.refusals: list[ConfigRefusal] = []

    def create(self, identified: IdentifiedStatement) -> None:
        """Creates the object of one statement, or merges the statement into the existing object."""
        tag = identified.tag
        element = identified_element(identified)
        referring = self.ids.fill(element)
        if referring:
            crashes = list(check_quoted_references(referring))
            if crashes:
                self.refusals.extend(crashes)
                return
            resolve_references(referring, self.objects)
        if tag == "op":
            self.refusals.extend(merging.attach_operation(element, self.objects, self.names))
        elif tag in OPTION_SETS:
            self._add_option_set(identified, element)
        elif tag == "node":
            self._node(identified, element)
        else:
            self._add_object(identified, element)

    def _node(self, identified: IdentifiedStatement, element: Element) -> None:
        """Adds a node, or merges the statement into the existing node."""
        existing = self.objects.node(identified.id)
        if existing is None:
            self.objects.add(CrmObject(element, identified.id, "node", identified.statement))
            return
        merge_node(existing, element)

    def _add_option_set(self, identified: IdentifiedStatement, element: Element) -> None:
        # For a statement with the default id, crmsh 5 uses the last set of that kind if no set has that id.
        option_set = self.objects.find(identified.id)
        if (
            option_set is None
            and self.crmsh.since("5")
            and identified.id == KINDS[identified.tag].default_id
        ):
            option_set = self.objects.last(identified.tag)
        if option_set is None:
            empty_set = Element(
                element.tag, element.source, element.start, element.end, element.head_end
            )
            empty_set.attributes["id"] = element.attributes["id"]
            option_set = CrmObject(empty_set, identified.id, identified.tag, identified.statement)
            self.objects.add(option_set)
        merge_options(option_set, element, self.ids)

    def _add_object(self, identified: IdentifiedStatement, element: Element) -> None:
        obj = CrmObject(element, identified.id, identified.tag, identified.statement)
        if obj.tag in CONTAINERS:
            self.refusals.extend(adopt_members(obj, self.objects, self.names))
        elif obj.tag in {"primitive", "template"}:
            correct_parameter_names(obj.element, self.pacemaker)
        self.objects.add(obj)


def resolve_references(referring: Iterable[Element], objects: CrmObjects) -> None:
    """Replaces each reference to an object by a reference to its first list of the same kind.

    `$id-ref=web` in `params` means the first instance_attributes of the object `web`, if that object was
    created before. Any other reference is an id and stays as it is."""
    for element in referring:
        reference = element.attributes["id-ref"]
        target = objects.find(reference.text)
        list_id = "" if target is None else target.first_id(element.tag)
        if list_id and list_id != reference.text:
            element.attributes["id-ref"] = reference.with_text(list_id)


_PACEMAKER_ESCAPES = str.maketrans({"\t": "    ", "\n": "\\n", "\r": "\\r", "\x7f": "\\177"})
"""The text that Pacemaker before 2.1.8 writes in place of each control character in a value."""
_TAB = re.compile(rb"\t(?<=\S\t)")
"""A tab that does not indent a line, in a text whose spaces were removed. The pattern starts with the tab
because that makes the search fast."""


def build_configuration(objects: CrmObjects, source: Source, pacemaker: Target) -> Element:
    """Returns the `<configuration>` element with each top-level object in its section. Optional sections
    are created in the order in which they are needed."""
    root = Element("configuration", source, 0, len(source.data), 0)
    sections = {tag: _add_section(tag, root) for tag in SECTIONS}
    for obj in objects:
        if obj.parent is not None:
            continue
        tag = KINDS[obj.tag].section
        if not tag:
            root.children.append(obj.element)
            continue
        if tag not in sections:
            sections[tag] = _add_section(tag, root)
        sections[tag].children.append(obj.element)
    if pacemaker.before("2.1.8") and _may_have_control_characters(source.data):
        _escape_control_characters(root)
    return root


def _add_section(tag: str, root: Element) -> Element:
    section = Element(tag, root.source, root.start, root.end, root.start)
    root.children.append(section)
    return section


def _may_have_control_characters(text: bytes) -> bool:
    """Returns whether a value may have one of the control characters that Pacemaker changes. It can come
    from a character reference (`&#9;`), a DEL, or a tab inside a line."""
    return b"&#" in text or b"\x7f" in text or _TAB.search(text.translate(None, b" ")) is not None


def _escape_control_characters(root: Element) -> None:
    """Escapes the control characters in all ASCII values as older releases of Pacemaker do."""
    for element in root.walk():
        attributes = element.attributes
        for name, value in list(attributes.items()):
            if value.text.isascii() and not value.text.isprintable():
                attributes[name] = value.with_text(value.text.translate(_PACEMAKER_ESCAPES))
