"""What a message of a daemon or an agent means, and what to do about it."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Mapping
from functools import cache, partial, reduce
from operator import or_
from typing import NamedTuple

from hadoctor.command import sh
from hadoctor.condition import Condition
from hadoctor.logs.catalogue import Kind, causes, kinds
from hadoctor.logs.records import LINE_MAX
from hadoctor.phrase import listed

_FIELD = re.compile(r"\{(\w+)(?::(\w+))?\}")
_OPTIONAL = re.compile(r"<<(.*?)>>")
HERE = "here"
"""The value that names the node, or the nodes, of a message. It is never part of a command."""
TOKEN, PER_NODE = 3000, 650
"""The defaults of corosync 3.1 for token and token_coefficient, in ms."""


class Explanation(NamedTuple):
    name: str
    """That of its kind, as a symptom."""
    says: str
    """What is wrong, as a sentence for a finding."""
    do: str
    """The next step."""
    causes: Condition
    """Empty if the message only reports a symptom."""
    shows: Condition
    owned: bool = False
    """Whether a rule of RUN009 reports this kind."""


def explained(message: str, resource: str = "", node: str = "") -> Explanation | None:
    """For a log line, or what the agent of a resource says on a node. None unless it names a cause."""
    message = message[:LINE_MAX]
    # An agent that cannot decrypt something says nothing about corosync's key.
    of_daemons = () if resource else kinds().values()
    logged = ((kind, kind.values(message)) for kind in of_daemons if kind.causes)
    for kind, values in (*matching(message), *logged):
        if values is not None and kind.causes and not kind.then:
            return explanation(kind.event, {"resource": resource, HERE: node, **values})
    return None


def explanation(
    name: str, values: Mapping[str, str], nodes: Mapping[str, str] | None = None
) -> Explanation | None:
    """None for a kind that says nothing, or that only another release of hadoctor knows.
    `nodes`: their names, by ID."""
    kind = kinds().get(name) or causes().get(name)
    if kind is None or not kind.says:
        return None
    says = _filled(kind.says, values, nodes or {}, quote=False)
    do = _filled(kind.do, values, {}, quote=True)
    caused, shown = _condition(kind.causes), _condition(kind.shows)
    return Explanation(kind.name, says, do, caused, shown, kind.owned)


def matching(line: str) -> Iterator[tuple[Kind, dict[str, str]]]:
    """The first entry in `causes/` that matches, if any, with its values."""
    lowered = line.lower()
    for clue, kind in _clues():
        if clue in lowered and (values := kind.values(line)) is not None:
            yield kind, values
            return


@cache
def _clues() -> list[tuple[str, Kind]]:
    return [(one.clue, kind) for kind in causes().values() for one in kind.wordings]


def _condition(names: str) -> Condition:
    return reduce(or_, (Condition[name] for name in names.split()), Condition.NONE)


def _filled(text: str, values: Mapping[str, str], nodes: Mapping[str, str], *, quote: bool) -> str:
    def optional(part: re.Match[str]) -> str:
        return part[1] if all(values.get(name) for name, _ in _FIELD.findall(part[1])) else ""

    def field(found: re.Match[str]) -> str:
        value = values.get(found[1])
        if found[1] == HERE:
            return value or "this node"
        if not value:
            return found[1].upper()
        if found[2] == "nodes":
            return _nodes(value, nodes)
        if found[2]:
            return _FORMS[found[2]](value)
        return sh("{}", value) if quote else value

    return _FIELD.sub(field, _OPTIONAL.sub(optional, text))


def _token(ms: str) -> str:
    more, rest = divmod(int(ms) - TOKEN, PER_NODE)
    usual = not rest and 0 <= more <= 30
    return f"{ms} ms" + (f", the default for {more + 2} nodes" if usual else "")


def _numbered(one: str, several: str, numbers: str) -> str:
    *others, last = numbers.split()
    return f"{several} {', '.join(others)} and {last}" if others else f"{one} {last}"


def _nodes(numbers: str, names: Mapping[str, str]) -> str:
    if all(one in names for one in numbers.split()):
        return listed(names[one] for one in numbers.split())
    return _numbered("the node with ID", "the nodes with IDs", numbers)


_FORMS: dict[str, Callable[[str], str]] = {
    "s": lambda ms: f"{round(int(ms[:12]) / 1000, 1):g} s",
    "twice": lambda ms: f"{int(ms) / 500:g} s",
    "token": _token,
    "links": partial(_numbered, "link", "links"),
}
