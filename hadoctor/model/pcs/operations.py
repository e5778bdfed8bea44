"""The operations of a primitive: those that a command gives, and those that pcs takes from the agent."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from hadoctor.model.pacemaker import agents
from hadoctor.model.pcs.arguments import MADE_UP, NotUnderstoodError, implied, pairs, spanning
from hadoctor.model.pcs.cib import Cib
from hadoctor.model.pcs.roles import stored_role
from hadoctor.source import Span
from hadoctor.syntax.element import Element
from hadoctor.syntax.pcs import Pair, Word

CHECK_LEVEL = "OCF_CHECK_LEVEL"
_NEVER_ADDED = ("meta-data", "status", "validate-all")
_UNITS = {"": 1, "s": 1, "sec": 1, "m": 60, "min": 60, "h": 3600, "hr": 3600}
_SERVICES = ("systemd", "service", "lsb")


class Operation(NamedTuple):
    name: Word
    settings: dict[str, Pair]
    at: Span

    def get(self, name: str) -> str:
        return self.settings[name].value.text if name in self.settings else ""

    @property
    def interval(self) -> str:
        return self.get("interval") or ("60s" if self.name.text == "monitor" else "0s")


def written(keyword: Word | None, words: Sequence[Word]) -> list[Operation]:
    """The operations after one `op`: each word without `=` begins another."""
    found: list[tuple[Word, list[Word]]] = []
    for word in words:
        if "=" not in word.text:
            found.append((word, []))
        elif not found:
            raise NotUnderstoodError("the name of the operation is missing", word.at)
        else:
            found[-1][1].append(word)
    return [
        Operation(
            name,
            {one.name.text: one for one in pairs(rest)},
            spanning(keyword if keyword and name is words[0] else name, rest or [name]),
        )
        for name, rest in found
    ]


def seconds(interval: str) -> int | None:
    found = re.fullmatch(r"([0-9]{1,12})([a-z]*)", interval)
    return int(found[1]) * _UNITS[found[2]] if found and found[2] in _UNITS else None


def from_agent(
    cib: Cib, primitive: Element, at: Span, *, only_monitor: bool
) -> Iterator[Operation]:
    """What pcs adds. There is always a monitor, but its times are unknown if the agent is."""
    cls, provider, type_ = (primitive.get(name) or "" for name in ("class", "provider", "type"))
    only_monitor = only_monitor or cls == "stonith"
    actions = [
        one
        for one in _actions(cib, cls, provider, type_)
        if (one.name == "monitor" if only_monitor else one.name not in _NEVER_ADDED)
    ]
    if not any(one.name == "monitor" for one in actions):
        actions.append(agents.Action("monitor"))
    used: set[tuple[str, int | None]] = set()
    for one in actions:
        interval = one.interval or ("60s" if one.name == "monitor" else "0s")
        number = seconds(interval)
        while number is not None and (one.name, number) in used:
            number += 1
            interval = str(number)
        used.add((one.name, number))
        settings = {
            "interval": interval,
            "timeout": one.timeout,
            "role": one.role,
            "start-delay": one.start_delay,
            CHECK_LEVEL: "" if one.depth == "0" else one.depth,
        }
        made = {name: implied(name, value, at) for name, value in settings.items() if value}
        yield Operation(implied("name", one.name, at).value, made, at)


def _actions(cib: Cib, cls: str, provider: str, type_: str) -> Sequence[agents.Action]:
    if cls in _SERVICES:
        # Pacemaker makes up the meta-data of a service.
        unit = "s" if cib.targets.pacemaker.since("2.1.6") else ""
        time, every = (f"{number}{unit}" for number in ((15, 15) if cls == "lsb" else (100, 60)))
        names = ("start", "stop", *(("restart", "force-reload") if cls == "lsb" else ()))
        once = (agents.Action(name, time) for name in names)
        return [*once, agents.Action("monitor", time, every)]
    found = agents.releases(cls, provider, type_)
    return found[0].actions if found else ()


def add(cib: Cib, primitive: Element, operation: Operation, index: int | None = None) -> Element:
    """Without its check level, whose ids depend on the command."""
    name, settings, at = operation
    attributes: dict[str, Word | str] = {
        "id": cib.new_id(f"{primitive.id}-{name.text}-interval-{operation.interval}"),
        "name": name,
        "interval": operation.interval,
    }
    for key, (_, value, _) in settings.items():
        if key == "role" and value.text:
            attributes[key] = stored_role(cib, value)
        elif value.text and key != CHECK_LEVEL:
            attributes[key] = value
    whole = at._replace(end=at.start) if name.name_start == MADE_UP else at
    around = primitive.first("operations") or cib.add(primitive, "operations", whole)
    return cib.add(around, "op", whole, attributes, head_end=at.end, index=index)


def of(primitive: Element, name: str) -> list[Element]:
    every = (op for around in primitive.all("operations") for op in around.children)
    return [op for op in every if op.get("name") == name]
