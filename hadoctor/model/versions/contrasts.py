"""Finds the single values and elements in which two versions of an object's part differ, and names them."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Callable, Hashable, Iterator, Mapping, Sequence
from typing import NamedTuple

from hadoctor.model.pcs.cib import REFERENCE_TAGS
from hadoctor.model.public.cib_xml import is_schema_attribute
from hadoctor.model.public.parameters import is_public_setting
from hadoctor.model.versions.normal_form import implied_value
from hadoctor.model.versions.parts import (
    HEAD,
    MEMBERS,
    NVSET_TAGS,
    OPERATIONS,
    ObjectPart,
    comparable_content,
    member_ids,
    nvpairs_by_name,
    part_children,
)
from hadoctor.syntax.element import Element
from hadoctor.util.secret_names import is_secret_name
from hadoctor.util.secrets import secret_places, value_has_secret

_MAX_VALUE_LENGTH = 60
_MAX_DEPTH = 20
_NUMBER = re.compile(r"[+-]?(?:[0-9]+[a-z]{0,4}|INFINITY)")
_NOUNS = {
    "instance_attributes": "parameter set",
    "meta_attributes": "meta attribute set",
    "cluster_property_set": "property set",
    "resource_set": "resource set",
    "date_expression": "date condition",
    "acl_permission": "permission",
}
_NAMING_ATTRIBUTES = {
    "op": ("name", "role"),
    "nvpair": ("name",),
    "expression": ("attribute",),
    "fencing-level": ("index", "target", "target-pattern", "target-attribute", "target-value"),
}
"""The attributes that say which element is meant, by tag."""


class Contrast(NamedTuple):
    """A value that differs, or an element that only one version has."""

    what: str
    """Such as `ip` or `the monitor's timeout`."""
    before: str | None
    after: str | None
    """Each value is ready to print. It is None if it is not set, and empty if it must not be shown."""
    element: Element
    """Where to look in the new version."""
    is_element: bool = False


class Contrasts:
    """`written` has the elements as they were before they got their normal form, if they have."""

    def __init__(self, written: Mapping[Element, Element]) -> None:
        self._written = written

    def of_part(self, part: ObjectPart, old: Element, new: Element) -> list[Contrast]:
        """Returns the contrasts in a part of an object that both versions have."""
        if part.name:
            return [self._of_setting(part, old, new)]
        if part.tag == MEMBERS:
            return list(_of_members(old, new))
        before, after = (part_children(owner, part.tag) for owner in (old, new))
        if part.tag == OPERATIONS:
            before, after = (
                [op for operations in side for op in operations.children or [operations]]
                for side in (before, after)
            )
        own = self._of_attributes("", old, new) if part.tag == HEAD else ()
        return [*own, *self._of_children("", before, after, new, 0)]

    def _as_written(self, element: Element) -> Element:
        return self._written.get(element, element)

    def _of_setting(self, part: ObjectPart, old: Element, new: Element) -> Contrast:
        before, after = (self._pair(owner, part) for owner in (old, new))
        name = (after or before or new).get("name") or part.name
        values = [pair.get("value") if pair else None for pair in (before, after)]
        is_number = part.tag == "utilization" and all(_NUMBER.fullmatch(x or "0") for x in values)
        what = f"the utilization {name}" if part.tag == "utilization" else name
        return Contrast(what, *_shown(name, values, is_public=is_number), after or new)

    def _pair(self, owner: Element, part: ObjectPart) -> Element | None:
        # The normal form leaves out some pairs that the text has.
        for version in (owner, self._as_written(owner)):
            if pair := (nvpairs_by_name(version, part.tag) or {}).get(part.name):
                return self._as_written(pair)
        return None

    def _of_attributes(self, label: str, old: Element, new: Element) -> Iterator[Contrast]:
        for name in dict.fromkeys((*old.attributes, *new.attributes)):
            if name != "id" and old.get(name) != new.get(name):
                values = [self._value(element, name) for element in (old, new)]
                if values[0] == values[1]:
                    values = [old.get(name), new.get(name)]
                is_pair = new.tag == "nvpair" and name == "value"
                what = label if is_pair else _attribute_label(label, name)
                yield Contrast(what, *_shown_attribute((old, new), name, values), new)

    def _value(self, element: Element, name: str) -> str | None:
        texts = self._as_written(element).get(name), element.get(name), implied_value(element, name)
        return next((text for text in texts if text is not None), None)

    def _of_children(
        self, owner: str, old: Sequence[Element], new: Sequence[Element], at: Element, depth: int
    ) -> Iterator[Contrast]:
        pairs = _paired(old, new)
        for before, after in pairs:
            element, siblings = (after, new) if after else (before, old)
            assert element
            label = _label(element, siblings)
            if owner:
                is_same_set = before and after and element.tag in NVSET_TAGS
                label = owner if is_same_set else f"{label} in {owner}"
            if before and after and depth < _MAX_DEPTH:
                inner = self._of_children(label, before.children, after.children, after, depth + 1)
                yield from self._of_attributes(label, before, after)
                yield from inner
            elif before and after:
                yield Contrast(label, "", "", after)
            elif element.tag == "nvpair":
                values = [pair.get("value") if pair else None for pair in (before, after)]
                yield Contrast(label, *_shown(element.get("name") or "", values), after or at)
            else:
                yield _one_sided(label + self._details(element), after or at, is_new=bool(after))
        if not pairs and _contents(old) != _contents(new):
            names = [
                " ".join(element.id for element in side if element.tag in REFERENCE_TAGS)
                for side in (old, new)
            ]
            orders = _shown("id", names) if names[0] != names[1] else ("", "")
            yield Contrast(
                f"the order in {owner}" if owner else "the order of the sets", *orders, at
            )

    def _details(self, element: Element) -> str:
        """Returns the public attributes that an element's label lacks, such as ` (interval 10s)`."""
        named = ("id", *_NAMING_ATTRIBUTES.get(element.tag, ()))
        details = [
            f"{name} {shown}"
            for name in self._as_written(element).attributes
            if name not in named
            and (shown := _shown_attribute((element,), name, [None, self._value(element, name)])[1])
        ]
        return f" ({', '.join(details)})" if details else ""


def _one_sided(what: str, at: Element, *, is_new: bool) -> Contrast:
    return Contrast(what, None if is_new else "", "" if is_new else None, at, is_element=True)


def _contents(elements: Sequence[Element]) -> list[Hashable]:
    return list(map(comparable_content, elements))


def _identity(element: Element) -> Hashable:
    names = ("id",) if element.tag in REFERENCE_TAGS else _NAMING_ATTRIBUTES.get(element.tag, ())
    return element.tag, *map(element.get, names)


def _paired(
    old: Sequence[Element], new: Sequence[Element]
) -> list[tuple[Element | None, Element | None]]:
    """Returns the elements that have no equal in the other version, each with the one that replaces it."""
    keys: tuple[Callable[[Element], Hashable], ...] = (
        comparable_content,
        lambda element: (_identity(element), element.get("interval"), element.get("operation")),
        _identity,
    )
    pairs: list[tuple[Element | None, Element | None]] = []
    for key in keys:
        waiting: dict[Hashable, list[Element]] = {}
        for element in reversed(old):
            waiting.setdefault(key(element), []).append(element)
        matches = {
            element: candidates.pop()
            for element in new
            if (candidates := waiting.get(key(element)))
        }
        if key is not comparable_content:
            pairs += ((before, after) for after, before in matches.items())
        used = {*matches, *matches.values()}
        old, new = ([element for element in side if element not in used] for side in (old, new))
    return [*pairs, *((element, None) for element in old), *((None, element) for element in new)]


def _label(element: Element, siblings: Sequence[Element]) -> str:
    if element.tag == "op":
        return _operation_label(element, siblings)
    if element.tag == "nvpair":
        return element.get("name") or "a reference"
    if element.tag in REFERENCE_TAGS:
        return f"'{element.id}'"
    if element.tag == "expression":
        return f"the condition on '{element.get('attribute')}'"
    if element.tag == "fencing-level":
        target = "=".join(filter(None, map(element.get, _NAMING_ATTRIBUTES[element.tag][1:])))
        return f"level {element.get('index')} for '{target}'"
    noun = _NOUNS.get(element.tag, element.tag)
    same = sorted((x for x in siblings if x.tag == element.tag), key=lambda x: x.start)
    return f"{noun} {same.index(element) + 1}" if same[1:] else f"the {noun}"


def _attribute_label(label: str, name: str) -> str:
    if not label:
        return name
    if " in " in label or not label[-1].isalpha():
        return f"the {'device list' if name == 'devices' else name} of {label}"
    return f"{label}'s {name}"


def _operation_label(op: Element, siblings: Sequence[Element]) -> str:
    name = op.get("name")
    noun = name if name == "monitor" else f"{name} operation"
    is_ambiguous = Counter(map(_identity, siblings))[_identity(op)] > 1
    words = ("the", is_ambiguous and op.get("interval"), op.get("role"), noun)
    return " ".join(word for word in words if word)


def _of_members(old: Element, new: Element) -> Iterator[Contrast]:
    before, after = member_ids(old), member_ids(new)
    for name in dict.fromkeys((*before, *after)):
        if (name in before) != (name in after):
            yield _one_sided(f"the member '{name}'", new, is_new=name in after)
    orders = [" ".join(x for x in side if x in before and x in after) for side in (before, after)]
    if orders[0] != orders[1]:
        yield Contrast("the order of the members", *_shown("id", orders), new)


def _shown_attribute(
    elements: Sequence[Element], name: str, values: Sequence[str | None]
) -> tuple[str | None, str | None]:
    element = elements[-1]
    if name != "value":
        return _shown(name, values, is_public=is_schema_attribute(name))
    if element.tag == "expression":
        # The other operations compare numbers and versions.
        is_public = all(side.get("operation") not in ("eq", "ne") for side in elements)
        return _shown(element.get("attribute") or "", values, is_public=is_public)
    return _shown((element.tag == "nvpair" and element.get("name")) or "description", values)


def _shown(
    name: str, values: Sequence[str | None], *, is_public: bool = False
) -> tuple[str | None, str | None]:
    """Returns two values as a report shows them. If one is secret, withheld or masked, both are hidden."""
    texts = [value for value in values if value is not None]
    settings = "\n".join(f"{name}={text}" for text in texts).encode("utf-8", "replace")
    is_hidden = (
        is_secret_name(name.encode(errors="replace"))
        or secret_places(settings)
        or any("***" in text or value_has_secret(text) for text in texts)
        or not (is_public or all(is_public_setting(name, text) for text in texts))
    )
    # Of long values, the part in which they differ is shown.
    is_long = len(texts) == 2 and max(map(len, texts)) > _MAX_VALUE_LENGTH
    start = max(0, _common_length(*texts) - _MAX_VALUE_LENGTH // 3) if is_long else 0
    before, after = (
        None if value is None else "" if is_hidden else _quoted(value, start) for value in values
    )
    return before, after


def _common_length(first: str, second: str) -> int:
    different = (at for at, pair in enumerate(zip(first, second, strict=False)) if len({*pair}) > 1)
    return next(different, min(len(first), len(second)))


def _quoted(value: str, start: int) -> str:
    if _NUMBER.fullmatch(value) and len(value) <= _MAX_VALUE_LENGTH:
        return value
    end = start + _MAX_VALUE_LENGTH
    return f"'{'…' if start else ''}{value[start:end]}{'…' if value[end:] else ''}'"
