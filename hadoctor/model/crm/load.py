"""Loads crm text: the configuration that the shell stores for it, and the reasons why it would
reject it."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator, Mapping
from itertools import islice
from typing import NamedTuple

from hadoctor.model.cib.load import newest, number_of
from hadoctor.model.crm import merging
from hadoctor.model.crm.ids import Identified, Ids, identify, named
from hadoctor.model.crm.merging import mend, merge_node, pour
from hadoctor.model.crm.objects import (
    CONSTRAINTS,
    CONTAINERS,
    KINDS,
    SECTIONS,
    SETTINGS,
    Dialect,
    Names,
    Object,
    Objects,
    lists_of,
)
from hadoctor.model.crm.reading import faults, read
from hadoctor.model.crm.session import Unwrapped, lost_words, unwrap
from hadoctor.model.refusal import MOST_REFUSALS, Refusal, Stage, Topic
from hadoctor.source import Source, Span, TooLargeError
from hadoctor.syntax.crm import Script, parse
from hadoctor.syntax.element import Budget, Element
from hadoctor.target import DEFAULTS, PACEMAKERS, Target, Targets


class Loaded(NamedTuple):
    """`configuration` contains everything that could be read, even if something was rejected."""

    source: Source
    script: Script
    configuration: Element
    refusals: tuple[Refusal, ...]
    session: Span | None = None
    """The first place which shows that the text is a pasted session rather than a file to load. It
    was then read as the commands of that session."""
    commented: bool = False
    """Whether the shell would treat the whole session as comments."""
    variables: tuple[Span, ...] = ()
    """Statements of a script that contain shell variables; they are not read."""
    batch: bool = False
    """Whether the session is input for `crm configure < FILE`."""
    elsewhere: tuple[Span, ...] = ()
    """Names that a session uses but does not define: they may exist in the cluster."""

    @property
    def accepted(self) -> bool:
        """Returns whether `crm -F configure load update` accepts the text for an empty CIB."""
        if self.session is not None:
            return self.commented
        return not any(refusal.refused for refusal in self.refusals)

    @property
    def understood(self) -> bool:
        """Returns whether every statement was read, so that nothing in the text is missing here."""
        return not self.variables and not any(
            refusal.stage in (Stage.SYNTAX, Stage.CRASH) for refusal in self.refusals
        )


def load(source: Source, targets: Targets = DEFAULTS) -> Loaded:
    from hadoctor.model.cib.schema import validate

    unwrapped = unwrap(source)
    script = parse(unwrapped.source)
    # An empty CIB has the newest schema.
    schema = number_of(newest(targets.pacemaker))
    dialect = Dialect(targets.crmsh, session=unwrapped.at is not None, lists=lists_of(schema))
    loose: list[Element] = []
    refusals = list(_text_faults(script, unwrapped))
    unread: list[str] = []
    variables: list[Span] = []
    budget, expanded = Budget(source), dict(unwrapped.expanded)
    for statement in script.statements:
        if statement.comments:
            budget.spend("", 10 * len(statement.comments))
        if (
            dialect.session
            and not unwrapped.batch
            and _VARIABLE.search(" ".join(word.text for word in statement.words))
        ):
            variables.append(statement.span)
            continue
        found = _lost_word(statement.span, expanded) or read(statement, dialect)
        if isinstance(found, Refusal):
            refusals.append(found)
            unread += [word.text for word in statement.words[1:2]]
            if len(refusals) > MOST_REFUSALS:
                raise TooLargeError(f"more than {MOST_REFUSALS:,} lines are not crm statements")
        else:
            _count(found, budget)
            loose.append(found)
    lost = _incomplete(loose) if dialect.session else set()
    assembly = assemble(
        loose, unwrapped.source, dialect, pacemaker=targets.pacemaker, unread=unread
    )
    refusals += assembly.refusals
    elsewhere = tuple(refusal.at for refusal in refusals if dialect.session and refusal.missing)
    if dialect.session:
        refusals = [
            refusal
            for refusal in refusals
            if refusal.topic not in _ELSEWHERE and not refusal.missing
        ]
    told = {(refusal.at.start, refusal.at.end) for refusal in refusals}
    for refusal in islice(validate(assembly.configuration, schema), MOST_REFUSALS):
        # Do not report again what the shell has already rejected, nor a missing name whose
        # statement could not be read.
        if (refusal.at.start, refusal.at.end) in told or refusal.at.start in lost:
            continue
        if refusal.topic in _ELSEWHERE and (dialect.session or refusal.at.text in unread):
            continue
        refusals.append(refusal)
    refusals.sort(key=lambda r: (r.at.start, r.at.end))
    return Loaded(
        unwrapped.source,
        script,
        assembly.configuration,
        tuple(refusals),
        unwrapped.at,
        unwrapped.comments,
        tuple(variables),
        unwrapped.batch,
        elsewhere,
    )


def _count(statement: Element, budget: Budget) -> None:
    # Each element will get an id that begins with that of its statement.
    own_id = 1 + len(statement.id) // 64
    todo = [statement]
    for element in todo:
        budget.spend(element.tag, len(element.attributes) - ("id" in element.attributes) + own_id)
        todo += element.children


def _lost_word(statement: Span, expanded: dict[int, bool]) -> Refusal | None:
    if not expanded or statement.line not in expanded:
        return None
    return next(lost_words(statement, document=expanded[statement.line]), None)


# Names used in a session may exist in the cluster where it was typed.
_ELSEWHERE = (Topic.REFERENCE, Topic.CONSTRAINT, Topic.MEMBER)
_VARIABLE = re.compile(r"`|\$(?:[{(@*]|(?!(?:id|id-ref|role)=)\w)")


def _incomplete(loose: list[Element]) -> set[int]:
    """The containers whose members are not in the text, by their start."""
    known = {element.id for element in loose}
    return {
        element.start
        for element in loose
        if any(child.tag == "crmsh-ref" and child.id not in known for child in element.children)
    }


def _text_faults(script: Script, unwrapped: Unwrapped) -> Iterator[Refusal]:
    if unwrapped.colours is not None:
        yield Refusal(
            Stage.SYNTAX,
            "colour codes of a terminal in the text",
            unwrapped.colours,
            "the output of 'crm -D plain configure show'",
        )
    yield from faults(script)


# Builds the configuration that the shell stores from the statements of a file.
#
# The shell reads all statements, gives each object an id, and then creates the objects kind by kind:
# it adds missing ids, resolves references to lists, and puts members into their containers and
# options into their sets.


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
    work.refusals.extend(merging.check(work.objects))
    work.refusals.extend(check_constrained(work.objects, work.names))
    if dialect.crmsh.since("4.6.2"):
        work.refusals.extend(check_fatal(work.objects, dialect.crmsh))
    if not any(refusal.refused for refusal in work.refusals):
        work.refusals.extend(check_reread(work.objects, source, dialect.crmsh))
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
            self.refusals.extend(merging.attach(element, self.objects, self.names))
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
            self.refusals.extend(merging.adopt(new, self.objects, self.names))
        elif new.tag in {"primitive", "template"}:
            mend(new.element, self.pacemaker)
        self.objects.add(new)


# Checks that the resources named in constraints exist.

_ATTRIBUTES = {
    "rsc_location": (),
    "rsc_colocation": ("rsc", "with-rsc"),
    "rsc_order": ("first", "then"),
    "rsc_ticket": ("rsc",),
}


def references(constraint: Element) -> Iterator[tuple[str, Span]]:
    """The resources that a constraint names, as the shell looks them up, with their places."""
    if constraint.tag == "rsc_location" and constraint.get("rsc"):
        yield constraint.attributes["rsc"].text, constraint.place("rsc")
        return
    in_sets = [
        member for each in constraint.all("resource_set") for member in each.all("resource_ref")
    ]
    for member in in_sets:
        if "id" in member.attributes:
            yield member.id, member.place("id")
    if in_sets:
        return
    for name in _ATTRIBUTES[constraint.tag]:
        if name in constraint.attributes:
            yield constraint.attributes[name].text, constraint.place(name)


def check_constrained(objects: Objects, names: Names) -> Iterator[Refusal]:
    """Constraints on missing resources. The shell accepts any object, even a template or another
    constraint."""
    for constraint in objects:
        if constraint.tag not in CONSTRAINTS:
            continue
        for name, place in references(constraint.element):
            if objects.other(name) is not None or names.unread(name):
                continue
            yield Refusal(
                Stage.STRUCTURE,
                f"unknown resource '{name}' in {constraint.keyword} '{constraint.id}'",
                place,
                about=Topic.CONSTRAINT,
                near=names.near(name) or "",
                missing=True,
            )


# Configurations that newer shells refuse to commit even if forced; older ones accept them or only
# warn.


def check_fatal(objects: Objects, crmsh: Target) -> Iterator[Refusal]:
    # 5.0.0 checks remote resources, too, but its release candidate in Debian 13 does not.
    remote = crmsh.since("5.0.1")
    for each in objects:
        if remote and each.tag == "group":
            yield from _grouped(each)
        elif remote and each.tag in {"rsc_colocation", "rsc_order"}:
            yield from _constrained(each, objects)
        elif each.tag in {"primitive", "template"}:
            yield from _operations(each, objects)


def _grouped(group: Object) -> Iterator[Refusal]:
    for member in group.element.all("primitive"):
        if _is_remote(member):
            message = f"the remote resource '{member.id}' cannot be in group '{group.id}'"
            yield Refusal(Stage.STRUCTURE, message, group.written.span)


def _constrained(constraint: Object, objects: Objects) -> Iterator[Refusal]:
    """Remote resources in colocation and order constraints with two resources. The shell does not
    check sets."""
    if constraint.element.first("resource_set") is not None:
        return
    for name, place in references(constraint.element):
        found = objects.other(name)
        if found is not None and _is_remote(found.element):
            message = (
                f"the remote resource '{found.id}' cannot be in {constraint.keyword}"
                f" '{constraint.id}'"
            )
            yield Refusal(Stage.STRUCTURE, message, place)


def _operations(resource: Object, objects: Objects) -> Iterator[Refusal]:
    """Operations that the agent does not support. Unknown agents are not checked."""
    operations = [op for each in resource.element.all("operations") for op in each.all("op")]
    names = {op.get("name") or "" for op in operations} - _ALWAYS
    if not names:
        return
    from hadoctor.model.pacemaker.agents import packaged

    based_on = resource.element.get("template")
    template = objects.find(based_on) if based_on else resource
    if template is None:
        return
    cls = template.element.get("class") or ""
    provider = (template.element.get("provider") or "") if cls == "ocf" else ""
    facts = packaged(cls, provider, template.element.get("type") or "")
    if facts is None:
        return
    offered = {action.name for action in facts.actions} - _NOT_OPERATIONS | _ALWAYS
    if cls == "stonith":
        offered |= {"start", "stop"}
    for op in operations:
        if (name := op.get("name") or "") not in offered:
            yield Refusal(
                Stage.STRUCTURE,
                f"{resource.keyword} '{resource.id}' has the operation '{name}', which"
                f" {facts.name} does not support",
                op.place("name"),
                f"one of {', '.join(sorted(offered))}",
            )


_ALWAYS = frozenset({"monitor"})
_NOT_OPERATIONS = frozenset({"meta-data", "validate-all"})


def _is_remote(element: Element) -> bool:
    return element.get("class") == "ocf" and element.get("type") == "remote"


# References: `id-ref` to lists, rules, pairs and operations of other objects.


def resolve(referring: Iterable[Element], objects: Objects) -> None:
    """Replace references that name an object by references to its first list of the same kind.

    `$id-ref=web` in `params` means the first instance_attributes of the object `web`, if that was
    created before. Anything else is an id and stays as it is.
    """
    for each in referring:
        reference = each.attributes["id-ref"]
        target = objects.find(reference.text)
        found = "" if target is None else target.first(each.tag)
        if found and found != reference.text:
            each.attributes["id-ref"] = reference.with_text(found)


def unreadable(referring: Iterable[Element]) -> Iterator[Refusal]:
    """References that crash the shell, because it puts the text between quotes into an XPath."""
    for each in referring:
        reference = each.attributes["id-ref"].text
        if '"' in reference:
            message = f"the crm shell crashes on the quote in the reference '{reference}'"
            yield Refusal(Stage.CRASH, message, each.place("id-ref"))


# Builds the configuration as one tree, with the objects in their sections.

_CHANGED = str.maketrans({"\t": "    ", "\n": "\\n", "\r": "\\r", "\x7f": "\\177"})
"""What Pacemaker before 2.1.10 writes for certain characters in a value."""
_TAB = re.compile(rb"\t(?<=\S\t)")
"""A tab that does not indent a line, in a text without spaces. The search is fast as the tab comes first."""


def configuration(objects: Objects, source: Source, pacemaker: Target) -> Element:
    """Moves top-level objects into their sections, which are created in the order in which they are
    needed."""
    whole = Element("configuration", source, 0, len(source.data), 0)
    sections = {tag: _section(tag, whole) for tag in SECTIONS}
    for each in objects:
        if each.parent is not None:
            continue
        tag = KINDS[each.tag].section
        if not tag:
            whole.children.append(each.element)
            continue
        if tag not in sections:
            sections[tag] = _section(tag, whole)
        sections[tag].children.append(each.element)
    if pacemaker.before("2.1.8") and _sections_suspicious(source.data):
        _spoil(whole)
    return whole


def _section(tag: str, whole: Element) -> Element:
    made = Element(tag, whole.source, whole.start, whole.end, whole.start)
    whole.children.append(made)
    return made


def _sections_suspicious(text: bytes) -> bool:
    """Returns whether a value may have one of the characters that Pacemaker changes."""
    return b"&#" in text or b"\x7f" in text or _TAB.search(text.translate(None, b" ")) is not None


def _spoil(whole: Element) -> None:
    for element in whole.walk():
        attributes = element.attributes
        for name, value in list(attributes.items()):
            if value.text.isascii() and not value.text.isprintable():
                attributes[name] = value.with_text(value.text.translate(_CHANGED))


# Objects on which the shell crashes while it loads them.
#
# It prints each new object in the crm language and reads that back, to find out whether it can use
# this form. Quotes and backslashes that it prints unescaped, and elements that the language cannot
# express, make it crash there, before anything is stored.

_DANGEROUS = frozenset("\\'\"\n")
_DANGER = re.compile(r"[\\'\"\n]")
_IN_QUOTES = frozenset("\\\n")
"""Dangerous characters in a value that is printed between quotes."""


_BACKSLASH = re.compile(rb"\\(?![ \t\r]*\n)")
_XML = re.compile(rb"\bxml\b")


def check_reread(objects: Iterable[Object], source: Source, crmsh: Target) -> Iterator[Refusal]:
    """The objects of a file that crash the shell. Sets of options are not printed while loading."""
    if not _reread_suspicious(source.data):
        return
    for each in objects:
        if each.tag in SETTINGS:
            continue
        at = _suspicion(each.made)
        if at is not None and (message := _death(each, crmsh)):
            yield Refusal(Stage.CRASH, message, at)


def _reread_suspicious(text: bytes) -> bool:
    """Returns whether the text may have an object that crashes the shell. Searching for each sign
    separately takes a tenth of the time of a combined search."""
    if b"'" in text or _BACKSLASH.search(text):
        return True
    lower = text.lower()
    return b"xml" in lower and _XML.search(lower) is not None


def _suspicion(top: Element) -> Span | None:
    """The place of something that may be printed wrongly; most objects have none."""
    if top.start >= 0 and top.source.text[top.start : top.start + 1] == "<":
        return top.span
    texts: list[str] = []
    todo = [top]
    while todo:
        element = todo.pop()
        texts += [value.text for value in element.attributes.values()]
        todo += [child for child in element.children if child.tag not in _OTHERS]
    # Most objects have none, so all their values are searched as one text first.
    return _placed(top) if _DANGER.search(" ".join(texts)) else None


def _placed(top: Element) -> Span | None:
    todo = [top]
    while todo:
        element = todo.pop()
        for name, value in element.attributes.items():
            quoted = name == "value" and element.tag == "nvpair"
            dangerous = _IN_QUOTES if quoted else _DANGEROUS
            if not dangerous.isdisjoint(value.text):
                return element.place(name)
        todo.extend(child for child in element.children if child.tag not in _OTHERS)
    return None


_OTHERS = frozenset({"primitive", "group"})
"""Members are separate objects; their container prints only their names."""


def _death(each: Object, crmsh: Target) -> str:
    from hadoctor.model.crm.dump.objects import WRITERS
    from hadoctor.model.crm.dump.tree import Look, UnprintableError, from_element

    if each.tag == "rsc_location" and not _has_target(each.made):
        return ""  # it prints an error and continues
    what = f"{each.keyword} '{each.id}'"
    try:
        lines = WRITERS[each.tag](from_element(each.made), Look(crmsh))
    except UnprintableError:
        return f"the crm shell crashes on {what}: its language cannot express it"
    printed = Source("", " ".join(lines).encode("utf-8", "surrogateescape"))
    for statement in parse(printed).statements:
        again = read(statement, Dialect(crmsh))
        if isinstance(again, Refusal) and again.stage is Stage.CRASH:
            return f"the crm shell crashes on {what}: it cannot read its own output"
    return ""


def _has_target(location: Element) -> bool:
    return (
        "rsc" in location.attributes
        or "rsc-pattern" in location.attributes
        or location.first("resource_set") is not None
    )
