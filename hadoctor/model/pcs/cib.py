"""The configuration while commands change it."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import NamedTuple, get_args

from hadoctor.finding import Note, Unchecked
from hadoctor.model.pcs.arguments import MADE_UP, Confs, NotUnderstoodError
from hadoctor.model.refusal import Refusal, Stage, Topic
from hadoctor.source import Source, Span, TooLargeError, suggest
from hadoctor.syntax.element import Budget, Element, Value
from hadoctor.syntax.pcs import Expression, Pair, RuleError, Word, expression
from hadoctor.target import PACEMAKERS, PCSS, Origin, Target, Targets, release

REFERENCES = ("resource_ref", "obj_ref", "role")
"""Elements whose `id` names another element."""
_OWN_NAMES = ("node", "acl_target")
"""Elements whose `id` others may have too."""
RESOURCES = ("primitive", "group", "clone", "master", "bundle")
_MENTIONS = {
    **dict.fromkeys(REFERENCES, ("id",)),
    "rsc_location": ("rsc", "node"),
    "rsc_colocation": ("rsc", "with-rsc"),
    "rsc_order": ("first", "then"),
    "rsc_ticket": ("rsc",),
    "fencing-level": ("devices",),
    "acl_permission": ("reference",),
}
_NODE_SETTINGS = ("remote-node", "remote-addr", "server")
_COMPARISONS = 200_000
"""The search for misspelt names ends after that many, so that it stays linear."""
_STEPS = 5_000_000
Attributes = Mapping[str, Word | str | None]
"""A word has a place, a text is made by pcs, and None is left out."""


class OldForm(NamedTuple):
    """A form that pcs rejects from a release on."""

    at: Span
    what: str
    gone: str
    """The first series without it, such as `0.10`."""
    instead: str
    """The new form, for people."""
    replacement: str = ""
    """The words that can take the place of `at`, if it is as simple as that."""


class Notices(NamedTuple):
    """What reading has noticed about the commands themselves."""

    refusals: list[Refusal]
    """What every release of pcs rejects."""
    old_forms: list[OldForm]
    elsewhere: list[Span]
    """Names that a command changes but the text does not define: they may exist in the cluster."""
    unchecked: list[Unchecked]
    """Commands that are understood, but change something that the text does not show."""


def _value(given: Word | str) -> Value:
    if isinstance(given, str):
        return Value(given)
    return Value(given.text) if given.name_start == MADE_UP else given.value


def _mentioned(element: Element) -> list[str]:
    if element.tag == "nvpair":
        return [element.get("value") or ""] if element.get("name") in _NODE_SETTINGS else []
    values = filter(None, map(element.get, _MENTIONS.get(element.tag, ())))
    return [name for value in values for name in value.split(",")]


def _placement(location: Element) -> tuple[str | None, ...]:
    return location.get("node"), location.get("rsc"), location.get("rsc-pattern")


class Cib:
    """Elements are added and removed only here, so that they can be found by id."""

    def __init__(self, source: Source, targets: Targets) -> None:
        self.source = source
        self.targets = targets
        self.notices = Notices([], [], [], [])
        self.confs = Confs(self.notices.unchecked)
        self.configuration = Element("configuration", source, 0, 0)
        self._budget = Budget(source)
        self._ids: dict[str, Element] = {}
        self._parents: dict[Element, Element] = {}
        self._mentions: dict[str, dict[Element, None]] = {}
        self._pairs: dict[tuple[Element, str | None], Element] = {}
        self._numbers: dict[str, int] = {}
        self._locations: dict[tuple[str | None, ...], Element] = {}
        self._comparisons = _COMPARISONS
        self._steps = _STEPS
        for tag in ("crm_config", "nodes", "resources", "constraints"):
            self.section(tag)

    @classmethod
    def of(cls, configuration: Element, targets: Targets) -> Cib:
        """For commands that change an existing configuration; it takes over the elements."""
        cib = cls(configuration.source, targets)
        for section in configuration.children:
            made = cib.configuration.first(section.tag)
            index = None if made is None else cib.configuration.children.index(made)
            if made is not None:
                cib.remove(made)
            cib.insert(section, cib.configuration, index)
        return cib

    def insert(self, element: Element, parent: Element, index: int | None = None) -> None:
        """Adds an element that was made elsewhere, with its content."""
        self.move(element, parent, index)
        for one in element.walk():
            self._index(one)
            children, one.children = one.children, []
            for child in children:
                self._parents.pop(child, None)
                self.move(child, one)

    def section(self, tag: str) -> Element:
        found = self.configuration.first(tag)
        return self.add(self.configuration, tag, self.source.span(0, 0)) if found is None else found

    def find(self, id_: str, *tags: str) -> Element | None:
        found = self._ids.get(id_)
        return found if found is not None and (not tags or found.tag in tags) else None

    def named(self, name: Word, *tags: str) -> Element | None:
        """The resource that a command needs. If the text does not define it, that is noted."""
        found = self.find(name.text, *RESOURCES)
        if found is None:
            self.missing(name, "resource", RESOURCES)
        elif tags and found.tag not in tags:
            self.refuse(f"'{name.text}' is a {found.tag}, not a {' or '.join(tags)}", name.at)
            return None
        return found

    def missing(
        self, name: Word, what: str, tags: Sequence[str], about: Topic = Topic.REFERENCE
    ) -> None:
        """Notes that the text does not define a name, which would be an element with one of `tags`."""
        self._comparisons -= len(self._ids)
        ids = self._ids.items() if self._comparisons >= 0 else ()
        near = suggest(name.text, [id_ for id_, one in ids if one.tag in tags]) or ""
        at = self.source.span(name.value.start, name.value.end)
        message = f"unknown {what} '{name.text}'"
        self.notices.refusals.append(
            Refusal(Stage.STRUCTURE, message, at, about=about, near=near, missing=True)
        )

    def location_like(self, element: Element) -> Element | None:
        """An earlier location constraint for the same resource and node."""
        found = self._locations.get(_placement(element))
        return None if found is element else found

    def scanned(self, element: Element) -> list[Element]:
        """The children, for a command that has to look at all of them. Counting keeps it linear."""
        self._steps -= len(element.children)
        if self._steps < 0:
            raise TooLargeError("too large: too many commands search a long list")
        return element.children

    def refuse(self, message: str, at: Span, about: Topic | None = None) -> None:
        self.notices.refusals.append(Refusal(Stage.STRUCTURE, message, at, about=about))

    def mentions(self, name: str) -> list[Element]:
        """The elements that refer to an id, or to a node or its address."""
        return list(self._mentions.get(name, ()))

    def parent(self, element: Element) -> Element:
        return self._parents[element]

    def new_id(self, wanted: str) -> str:
        """A valid id that is not in use, as pcs makes it."""
        id_ = wanted = re.sub(r"\A[^A-Za-z_]|[^\w.-]", "", wanted, flags=re.ASCII)
        while id_ in self._ids:
            self._numbers[wanted] = self._numbers.get(wanted, 0) + 1
            id_ = f"{wanted}-{self._numbers[wanted]}"
        return id_

    def add(
        self,
        parent: Element,
        tag: str,
        at: Span,
        attributes: Attributes | None = None,
        *,
        head_end: int | None = None,
        index: int | None = None,
    ) -> Element:
        """`at` is the whole element, and findings show it up to `head_end`. What has no words of its
        own is empty and has only a head, so that no fix removes it or adds to it."""
        element = Element(tag, self.source, at.start, at.end, head_end)
        self._budget.spend(tag, len(attributes or ()))
        self.update(element, attributes or {})
        self.move(element, parent, index)
        return element

    def update(self, element: Element, attributes: Attributes) -> None:
        """Sets attributes; None removes one."""
        self._forget(element)
        for name, value in attributes.items():
            if value is None:
                element.attributes.pop(name, None)
            else:
                element.attributes[name] = _value(value)
        self._index(element)

    def _index(self, element: Element) -> None:
        if element.id and element.tag not in (*REFERENCES, *_OWN_NAMES):
            self._ids.setdefault(element.id, element)
        for name in _mentioned(element):
            self._mentions.setdefault(name, {})[element] = None
        if element.tag == "rsc_location" and element.get("node"):
            self._locations.setdefault(_placement(element), element)

    def move(self, element: Element, parent: Element, index: int | None = None) -> None:
        """`index` counts the children without the element itself."""
        if element in self._parents:
            self._detach(element)
        parent.children.insert(len(parent.children) if index is None else index, element)
        self._parents[element] = parent
        if element.tag == "nvpair":
            self._pairs.setdefault((parent, element.get("name")), element)

    def remove(self, element: Element) -> None:
        self._detach(element)
        for one in element.walk():
            self._forget(one)
        self._numbers.clear()

    def _detach(self, element: Element) -> None:
        parent = self._parents.pop(element)
        if parent.children[-1] is element:
            parent.children.pop()
        else:
            parent.children.remove(element)
        if element.tag == "nvpair":
            self._pairs.pop((parent, element.get("name")), None)

    def _forget(self, element: Element) -> None:
        if self._ids.get(element.id) is element:
            del self._ids[element.id]
        if element.tag == "rsc_location" and self._locations.get(_placement(element)) is element:
            del self._locations[_placement(element)]
        for name in _mentioned(element):
            self._mentions[name].pop(element, None)

    def set_pairs(
        self,
        around: Element,
        pairs: Iterable[Pair],
        *,
        empty: bool = False,
        name_in_id: int | None = None,
    ) -> None:
        """Changes a list of settings. An empty value removes its pair, unless `empty` allows it.
        Some commands take only the first `name_in_id` characters of a name for its id."""
        for name, value, at in pairs:
            old = self._pairs.get((around, name.text))
            index = None if old is None else around.children.index(old)
            if old is not None:
                self.remove(old)
            if value.text or empty:
                id_ = old.id if old else self.new_id(f"{around.id}-{name.text[:name_in_id]}")
                made: Attributes = {"id": id_, "name": name, "value": value}
                whole = at._replace(end=at.start) if name.name_start == MADE_UP else at
                self.add(around, "nvpair", whole, made, head_end=at.end, index=index)

    def set_list(
        self,
        owner: Element,
        tag: str,
        pairs: Sequence[Pair],
        *,
        first: bool = False,
        empty: bool = False,
    ) -> None:
        """Changes the owner's first list of this kind. If a value needs a new list, that becomes the
        last child, or the `first`."""
        around = owner.first(tag)
        if around is None:
            places = [pair.at for pair in pairs if pair.value.text or empty]
            if not places:
                return
            start, end = min(at.start for at in places), max(at.end for at in places)
            at, id_ = self.source.span(start, start), self.new_id(f"{owner.id}-{tag}")
            around = self.add(owner, tag, at, {"id": id_}, head_end=end, index=0 if first else None)
        self.set_pairs(around, pairs, empty=empty)


# Names of things that other commands have to create first.


def constrained(cib: Cib, name: Word) -> Word:
    """A resource or tag in a constraint. If the text does not define it, that is noted."""
    if cib.find(name.text, "tag", *RESOURCES) is None:
        cib.missing(name, "resource", ("tag", *RESOURCES), Topic.CONSTRAINT)
    return name


def defined(cib: Cib, name: Word, what: str, *tags: str) -> Element | None:
    """The element that a command changes. If the text does not define it, that is noted."""
    found = cib.find(name.text, *tags)
    if found is None:
        cib.missing(name, what, tags, Topic.REFERENCE)
    return found


def remove_named(cib: Cib, names: Iterable[Word], *tags: str) -> None:
    """Scripts often delete what an earlier run may have left, so an unknown name is not an error."""
    for name in names:
        if (found := cib.find(name.text, *tags)) is not None:
            cib.remove(found)


def with_later_definitions(cib: Cib, refusals: Iterable[Refusal]) -> Iterator[Refusal]:
    """Says so if a missing name is only used too early."""
    for refusal in refusals:
        later = (
            cib.find(refusal.at.text.strip("'\""), "tag", *RESOURCES) if refusal.missing else None
        )
        if later is None or later.start < refusal.at.start:
            yield refusal
        else:
            message = f"'{later.id}' is used before the command that creates it"
            yield refusal._replace(
                message=message, near="", notes=(Note(later.place("id"), "created here"),)
            )


# The names of roles, which changed with Pacemaker 2.1.

_NEW = {"Master": "Promoted", "Slave": "Unpromoted"}
_OLD = {new: old for old, new in _NEW.items()}
ROLES = ("Started", "Stopped", *_NEW, *_OLD)


def stored_role(cib: Cib, word: Word) -> Word:
    """The role as pcs writes it into the CIB."""
    name = word.text.capitalize()
    if name not in ROLES:
        return word
    if name in _NEW and word.name_start != MADE_UP:
        new = _NEW[name].lower() if word.text.islower() else _NEW[name]
        value = word.value
        at = word.at._replace(start=value.start, end=value.end)
        cib.notices.old_forms.append(OldForm(at, f"the role '{word.text}'", "0.12", new, new))
    modern = cib.targets.pcs.since("0.11") and cib.targets.pacemaker.since("2.1")
    return word.with_text((_NEW if modern else _OLD).get(name, name))


# The releases of pcs and Pacemaker that commands are read for.

_PACEMAKER_OF = {"0.9": "2.0", "0.10": "2.1", "0.11": "2.1", "0.12": "3.0"}
"""What distributions ship together. pcs 0.9 is for Pacemaker 1.1, which is treated as 2.0."""
_PCS_OF = {"2.0": "0.10", "2.1": "0.11", "3.0": "0.12"}


def paired(targets: Targets) -> Targets:
    """If more is known about one of the two programs, the other follows it."""
    pcs, pacemaker = targets.pcs, targets.pacemaker
    rank = get_args(Origin).index
    if pcs.assumed and rank(pacemaker.origin) < rank(pcs.origin):
        return targets._replace(pcs=PCSS[_PCS_OF[pacemaker.name]]._replace(origin="default"))
    if pacemaker.assumed and rank(pcs.origin) < rank(pacemaker.origin):
        series = PACEMAKERS[_PACEMAKER_OF[pcs.name]]
        return targets._replace(pacemaker=series._replace(origin="default"))
    return targets


def rejected(forms: Iterable[OldForm], pcs: Target) -> tuple[OldForm, ...]:
    return tuple(dict.fromkeys(form for form in forms if pcs.since(form.gone)))


def as_written(forms: Sequence[OldForm], targets: Targets) -> Targets | None:
    """The newest pcs that accepts these forms, unless the chosen releases rule it out."""
    if not forms or not targets.pcs.assumed:
        return None
    gone = min(release(form.gone) for form in forms)
    pcs = [one for one in PCSS.values() if one.series < gone][-1]
    if not targets.pacemaker.assumed and targets.pacemaker.name > _PACEMAKER_OF[pcs.name]:
        return None
    return paired(targets._replace(pcs=pcs._replace(origin="file")))


# The `<rule>` elements that pcs makes from an expression.

_SUFFIXES = {"rule": "rule", "date_spec": "datespec", "duration": "duration"}


def parsed(words: Sequence[Word]) -> Expression:
    try:
        return expression(words)
    except RuleError as error:
        raise NotUnderstoodError(error.why, error.at) from None


def add_rule(
    cib: Cib, parent: Element, found: Expression, attributes: Attributes, index: int | None = None
) -> Element:
    """Before 0.12, pcs has a parser of its own for locations, whose rules are flatter."""
    flat = parent.tag == "rsc_location" and cib.targets.pcs.before("0.12")
    if found.tag != "rule":
        found = Expression("rule", {} if flat else {"boolean-op": "and"}, found.at, (found,))
    return add_expression(cib, parent, _flat(found) if flat else found, attributes, index)


def add_expression(
    cib: Cib, parent: Element, found: Expression, attributes: Attributes, index: int | None = None
) -> Element:
    """`attributes` are added to its own. pcs makes up an id unless they have one."""
    made: dict[str, Word | str | None] = {"id": None, **found.attributes}
    if found.tag == "rule" and parent.tag == "rule" and needs_scores(cib):
        made["score"] = "0"
    if _text(found, "type") == "integer" and cib.targets.pacemaker.before("2.0.5"):
        made["type"] = "number"
    made.update(attributes)
    made["id"] = made["id"] or cib.new_id(f"{parent.id}-{_suffix(found)}")
    element = cib.add(parent, found.tag, found.at, made, index=index)
    for one in found.inside:
        add_expression(cib, element, one, {})
    return element


def needs_scores(cib: Cib) -> bool:
    """Returns whether pcs gives a score to rules in which it has no meaning, as older schemas require."""
    return cib.targets.pcs.before("0.12") or cib.targets.pacemaker.before("2.1.5")


def _flat(found: Expression) -> Expression:
    """`a and (b and c)` as `a and b and c`."""

    def operands(rule: Expression) -> Iterator[Expression]:
        for one in rule.inside:
            if one.tag != "rule":
                yield one
            elif _text(one, "boolean-op") == _text(found, "boolean-op"):
                yield from operands(one)
            else:
                yield _flat(one)

    return found._replace(inside=tuple(operands(found)))


def _suffix(found: Expression) -> str:
    if found.tag == "op_expression":
        return f"op-{_text(found, 'name')}"
    if found.tag == "rsc_expression":
        return "rsc-" + "-".join(_text(found, name) for name in found.attributes)
    return _SUFFIXES.get(found.tag, "expr")


def _text(found: Expression, name: str) -> str:
    value = found.attributes.get(name, "")
    return value if isinstance(value, str) else value.text
