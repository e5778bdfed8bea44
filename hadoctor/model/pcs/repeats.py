"""The commands that pcs rejects because an earlier command has created the same thing."""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Hashable, Iterator, Sequence
from typing import NamedTuple

from hadoctor.model.pcs.cib import Cib
from hadoctor.model.pcs.cib_copies import cib_file_name
from hadoctor.model.pcs.operations import interval_seconds
from hadoctor.syntax.element import Element
from hadoctor.syntax.pcs import Invocation


class Repeat(NamedTuple):
    """A command that pcs rejects if the `earlier` one has run. `what` is the thing that both create."""

    what: str
    command: Invocation
    earlier: Invocation


_IDENTIFYING = {
    "rsc_order": ("order constraint", "first first-action then then-action"),
    "rsc_colocation": ("colocation", "rsc rsc-role with-rsc with-rsc-role"),
    "rsc_ticket": ("ticket constraint", "ticket rsc rsc-role"),
    "rsc_location": ("location rule", "rsc rsc-pattern node"),
    "fencing-level": (
        "fencing level",
        "index devices target target-pattern target-attribute target-value",
    ),
    "op": ("operation", "name role"),
}
"""For each tag, its name in messages, and the attributes that pcs compares besides the children."""
_NEVER_COMPARED = ("id", "score")
_FORCEABLE = ("rsc_order", "rsc_colocation", "rsc_ticket", "rsc_location", "op")


def find_repeats(cib: Cib, commands: Sequence[Invocation]) -> Iterator[Repeat]:
    """Yields the repeats among the commands that have built `cib`."""
    starts = [command.at.start for command in commands]
    for what, element, earlier in (*cib.replaced, *_equal_elements(cib)):
        second, first = (
            commands[bisect_right(starts, item.start) - 1] for item in (element, earlier)
        )
        is_forced = "--force" in second.options and element.tag in _FORCEABLE
        # `resource create` and `resource update` accept several operations of one name.
        is_accepted = element.tag == "op" and [word.text for word in second.words[1:3]] != [
            "op",
            "add",
        ]
        if (
            first.at.start < second.at.start
            and not (is_forced or is_accepted)
            and cib_file_name(first) == cib_file_name(second)
        ):
            yield Repeat(what, second, first)


def _equal_elements(cib: Cib) -> Iterator[tuple[str, Element, Element]]:
    """Yields the name of each repeated constraint, level or operation, the element, and the first one."""
    first_by_key: dict[Hashable, Element] = {}
    for element in cib.configuration.walk():
        # An operation without text is one that pcs took from the agent, whose releases differ.
        if element.tag not in _IDENTIFYING or element.start == element.end:
            continue
        what, names = _IDENTIFYING[element.tag]
        texts = tuple((element.get(name) or "").removesuffix("Started") for name in names.split())
        key = cib.parent(element), element.tag, texts, tuple(map(_content, element.children))
        first = first_by_key.setdefault(key, element)
        if first is not element and not _has_same_interval(first, element):
            yield f"this {what}", element, first


def _content(element: Element) -> Hashable:
    """Returns what pcs compares of a set, a rule or the parameters of an operation."""
    attributes = frozenset(
        (name, value.text)
        for name, value in element.attributes.items()
        if name not in _NEVER_COMPARED or element.tag == "resource_ref"
    )
    return element.tag, attributes, tuple(map(_content, element.children))


def _has_same_interval(first: Element, second: Element) -> bool:
    """Returns whether two operations recur equally often, which is wrong in any notation."""
    seconds = interval_seconds(first.get("interval") or "")
    return bool(seconds) and seconds == interval_seconds(second.get("interval") or "")
