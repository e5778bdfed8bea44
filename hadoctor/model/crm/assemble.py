"""Builds the configuration that the shell stores from the statements of a file.

The shell reads all statements, gives each object an id, and then creates the objects kind by kind:
it adds missing ids, resolves references to lists, and puts members into their containers and
options into their sets.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.model.crm import constrained, fatal, members, monitors, reread
from hadoctor.model.crm.identify import Identified, identify, named
from hadoctor.model.crm.ids import Ids
from hadoctor.model.crm.kinds import CONTAINERS, KINDS, SETTINGS
from hadoctor.model.crm.names import Names
from hadoctor.model.crm.objects import Object, Objects
from hadoctor.model.crm.parameters import mend
from hadoctor.model.crm.references import resolve, unreadable
from hadoctor.model.crm.sections import configuration
from hadoctor.model.crm.settings import merge_node, pour
from hadoctor.model.refusal import Refusal
from hadoctor.source import Source
from hadoctor.syntax.element import Element
from hadoctor.target import PACEMAKERS, Target

if TYPE_CHECKING:
    from hadoctor.model.crm.dialect import Dialect


class Assembly(NamedTuple):
    """`configuration` is what the shell stores; if anything is rejected, what it would store
    without that."""

    configuration: Element
    refusals: tuple[Refusal, ...]
    """All of them, in text order."""
    objects: Mapping[str, Element]
    """The objects other than nodes by id, as they are in the configuration."""


def assemble(
    loose: Iterable[Element],
    source: Source,
    dialect: Dialect,
    *,
    pacemaker: Target = PACEMAKERS["2.1"],
    unread: Collection[str] = (),
) -> Assembly:
    """Combine statements as `crm configure load update` does, or one by one for a session. Their
    elements become parts of the configuration.

    `unread`: ids of statements that could not be read; references to them are not reported.
    """
    work = _Work(dialect, pacemaker)
    statements = identify(loose, work.ids, dialect.session)
    work.refusals.extend(statements.refusals)
    work.names = Names(
        {one.id: one.tag for one in statements.good if one.tag != "node"},
        statements.left_out.union(unread),
    )
    order = statements.good
    if not dialect.session:
        order = sorted(order, key=lambda one: KINDS[one.tag].rank)
    for one in order:
        work.create(one)
    work.refusals.extend(members.check(work.objects))
    work.refusals.extend(constrained.check(work.objects, work.names))
    if dialect.crmsh.since("4.6.2"):
        work.refusals.extend(fatal.check(work.objects, dialect.crmsh))
    if not any(each.refused for each in work.refusals):
        work.refusals.extend(reread.check(work.objects, source, dialect.crmsh))
    refusals = sorted(work.refusals, key=lambda each: (each.at.start, each.at.end))
    return Assembly(
        configuration(work.objects, source, pacemaker),
        tuple(refusals),
        {each.id: each.element for each in work.objects if not each.is_node},
    )


class _Work:
    """The configuration under construction, and the errors so far."""

    def __init__(self, dialect: Dialect, pacemaker: Target) -> None:
        self.crmsh = dialect.crmsh
        self.pacemaker = pacemaker
        self.ids = Ids(dialect.crmsh)
        self.objects = Objects()
        self.names = Names({}, ())
        self.refusals: list[Refusal] = []

    def create(self, one: Identified) -> None:
        """Create the object of one statement, or merge it into the existing one."""
        tag = one.tag
        element = named(one)
        referring = self.ids.fill(element)
        if referring:
            dead = list(unreadable(referring))
            if dead:
                self.refusals.extend(dead)
                return
            resolve(referring, self.objects)
        if tag == "op":
            self.refusals.extend(monitors.attach(element, self.objects, self.names))
        elif tag in SETTINGS:
            self._settings(one, element)
        elif tag == "node":
            self._node(one, element)
        else:
            self._other(one, element)

    def _node(self, one: Identified, element: Element) -> None:
        known = self.objects.node(one.id)
        if known is None:
            self.objects.add(Object(element, one.id, "node", one.statement))
            return
        merge_node(known, element)

    def _settings(self, one: Identified, element: Element) -> None:
        known = self.objects.find(one.id)
        if known is None and self.crmsh.since("5") and one.id == KINDS[one.tag].default_id:
            known = self.objects.last(one.tag)
        if known is None:
            made = Element(
                element.tag, element.source, element.start, element.end, element.head_end
            )
            made.attributes["id"] = element.attributes["id"]
            known = Object(made, one.id, one.tag, one.statement)
            self.objects.add(known)
        pour(known, element, self.ids)

    def _other(self, one: Identified, element: Element) -> None:
        new = Object(element, one.id, one.tag, one.statement)
        if new.tag in CONTAINERS:
            self.refusals.extend(members.adopt(new, self.objects, self.names))
        elif new.tag in {"primitive", "template"}:
            mend(new.element, self.pacemaker)
        self.objects.add(new)
