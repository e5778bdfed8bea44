"""The known log messages. `messages.txt` describes the format, and has those that nodes are searched
for. `causes/` has the many that explain a failure; it is only read when there is one.
`history/` has those that only the account of an incident needs, and `changes.txt` those about
changes to a node."""

from __future__ import annotations

import os
import re
from collections.abc import Callable, Iterator, Mapping
from functools import cache, partial, reduce
from operator import or_
from typing import TYPE_CHECKING, Any, NamedTuple

from hadoctor.command import sh
from hadoctor.condition import Condition
from hadoctor.facts.logs.records import LINE_MAX
from hadoctor.phrase import listed
from hadoctor.util.package_data import list_folder, read_text

if TYPE_CHECKING:
    from hadoctor.facts.logs.records import Sign

_HERE = os.path.dirname(__file__)
_NO_GROUP = r"\\.|\[\^?\]?(?:\\.|[^]\\])*\]"
"""An escaped character, or a class of characters."""


class Wording(NamedTuple):
    pattern: str
    clue: str
    """Text that every matching line contains, in lower case."""
    samples: list[tuple[str, str]]
    """Lines, each with the values that it gives."""

    @property
    def needs(self) -> list[list[str]]:
        """More that every matching line has: one text of each list, in lower case and without digits."""
        words = r"(?<!\\)\((?:\?:|\?P<\w+>)([A-Za-z |-]+)\)(?![?*{])"
        found = [[one] for one in _plain(self.pattern)]
        for group in re.finditer(words, self.pattern):
            before = re.sub(_NO_GROUP, "", self.pattern[: group.start()])
            found += [group[1].lower().split("|")] if before.count("(") == before.count(")") else []
        found = [[re.sub("[0-9]", "", text) for text in some] for some in found]
        return [some for some in found if all(map(str.strip, some))]


class Kind(NamedTuple):
    event: str
    name: str
    """As a symptom."""
    wordings: list[Wording]
    quotes: bool = False
    context: int = 0
    meaning: str = ""
    look: str = ""
    least: int = 1
    apart: str = ""
    best: str = ""
    stopped: bool = False
    echoed: bool = False
    says: str = ""
    do: str = ""
    causes: str = ""
    shows: str = ""
    enough: int = 1
    until: str = ""
    then: str = ""
    undone: str = ""
    unless: str = ""
    warns: bool = False
    owned: bool = False

    @property
    def pattern(self) -> str:
        return "|".join(re.sub(r"\?P<\w+>", "?:", wording.pattern) for wording in self.wordings)

    def values(self, line: str) -> dict[str, str] | None:
        """None if the line is not of this kind."""
        lowered = line.lower()
        for wording in self.wordings:
            if wording.clue in lowered and (found := re.search(wording.pattern, line, re.I)):
                return {key: value.strip() for key, value in found.groupdict().items() if value}
        return None


@cache
def kinds(*, history: bool = False) -> dict[str, Kind]:
    """By the kind of their events. An entry in `history/` with a known name adds wordings."""
    if not history:
        return {one.event: one for one in _read(os.path.join(_HERE, "messages.txt"))}
    found = dict(kinds())
    for one in _folder("history"):
        first = found.get(one.event)
        found[one.event] = first._replace(wordings=one.wordings + first.wordings) if first else one
    return found


@cache
def causes() -> dict[str, Kind]:
    """By their kind. Of those that match a line, the first one counts."""
    return {one.event: one for one in _folder("causes")}


@cache
def changes() -> list[Kind]:
    """Of those that match a line, the first one counts."""
    return _read(os.path.join(_HERE, "changes.txt"))


@cache
def known(name: str) -> Kind | None:
    """The kind that is counted as this symptom."""
    return next((one for one in kinds().values() if one.meaning and one.name == name), None)


def clues() -> dict[str, int]:
    """For `records.having`."""
    return {wording.clue: kind.context for kind in kinds().values() for wording in kind.wordings}


@cache
def signs(*, history: bool) -> list[Sign]:
    """For `records.showing`."""
    return [
        (
            re.sub("[0-9]", "", wording.clue),
            wording.needs if history else [],
            kind.event,
            kind.context,
        )
        for kind in kinds(history=history).values()
        for wording in kind.wordings
    ]


@cache
def vocabulary() -> set[str]:
    """The words that messages are recognised by."""
    patterns = re.sub(r"\\.", " ", " ".join(kind.pattern for kind in kinds().values()))
    lines = " ".join(
        line for k in kinds().values() for wording in k.wordings for line, _ in wording.samples
    )
    words = set(re.findall(r"\w{4,}", patterns.lower()))
    return words | {word for word in re.findall(r"\w+", lines) if word.lower() in words}


def _folder(name: str) -> list[Kind]:
    folder = os.path.join(_HERE, name)
    return [one for file in list_folder(folder) for one in _read(os.path.join(folder, file))]


def _read(path: str) -> list[Kind]:
    return list(map(_kind, read_text(path).split("\nkind: ")[1:]))


def _kind(block: str) -> Kind:
    event = block.partition("\n")[0]
    fields: dict[str, Any] = {"name": event}
    wordings: list[Wording] = []
    for key, value in re.findall(r"(?m)^(\w+): (.*)", block):
        if key == "match":
            wordings.append(Wording(value, max(_plain(value), key=len), []))
        elif key in ("line", "made"):
            line, _, values = value.partition("  => ")
            wordings[-1].samples.append((line, values))
        else:
            fields[key] = type(Kind._field_defaults.get(key, ""))(value)
    return Kind(event, wordings=wordings, **fields)


def _plain(pattern: str) -> list[str]:
    """The plain texts outside of groups, in lower case."""
    plain, groups = re.sub(_NO_GROUP, ".", pattern), 1
    while groups:
        plain, groups = re.subn(r"\([^()]*\)", ".", plain)
    return re.split(r".[?*]|.\{[\d,]*\}\??|[.+^$]", plain.lower())


# What a message of a daemon or an agent means, and what to do about it.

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
    return [(wording.clue, kind) for kind in causes().values() for wording in kind.wordings]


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
