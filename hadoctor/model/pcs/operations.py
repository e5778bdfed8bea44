"""The operations of a primitive: those that a command gives, and those that pcs takes from the agent."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from hadoctor.model.pacemaker import agents
from hadoctor.model.pcs.arguments import (
    InvalidCommandError,
    implied_setting,
    parse_pairs,
    span_of_words,
)
from hadoctor.model.pcs.cib import Cib
from hadoctor.model.pcs.roles import stored_role
from hadoctor.source import Span
from hadoctor.syntax.element import Element
from hadoctor.syntax.pcs import PcsPair, Word

CHECK_LEVEL = "OCF_CHECK_LEVEL"
_NEVER_ADDED = ("meta-data", "status", "validate-all")
"""The actions in an agent's metadata that pcs never adds as operations."""
_SECONDS_PER_UNIT = {"": 1, "s": 1, "sec": 1, "m": 60, "min": 60, "h": 3600, "hr": 3600}
_SERVICE_CLASSES = ("systemd", "service", "lsb")


class OperationSpec(NamedTuple):
    """An operation as a command or an agent's metadata gives it."""

    name: Word
    settings: dict[str, PcsPair]
    at: Span

    def get(self, name: str) -> str:
        return self.settings[name].value.text if name in self.settings else ""

    @property
    def interval(self) -> str:
        return self.get("interval") or ("60s" if self.name.text == "monitor" else "0s")


def parse_operations(keyword: Word | None, words: Sequence[Word]) -> list[OperationSpec]:
    """Parses the operations after one `op` keyword. Each word without `=` starts another operation."""
    parts: list[tuple[Word, list[Word]]] = []
    for word in words:
        if "=" not in word.text:
            parts.append((word, []))
        elif not parts:
            raise InvalidCommandError("the name of the operation is missing", word.at)
        else:
            parts[-1][1].append(word)
    return [
        OperationSpec(
            name,
            {pair.name.text: pair for pair in parse_pairs(arguments)},
            span_of_words(keyword if keyword and name is words[0] else name, arguments or [name]),
        )
        for name, arguments in parts
    ]


def interval_seconds(interval: str) -> int | None:
    match = re.fullmatch(r"([0-9]{1,12})([a-z]*)", interval)
    return (
        int(match[1]) * _SECONDS_PER_UNIT[match[2]]
        if match and match[2] in _SECONDS_PER_UNIT
        else None
    )


def default_operations(
    cib: Cib, primitive: Element, at: Span, *, only_monitor: bool
) -> Iterator[OperationSpec]:
    """Yields the default operations that pcs takes from the agent. There is always a monitor, but for an
    unknown agent its real interval and timeout are unknown."""
    cls, provider, type_ = (primitive.get(name) or "" for name in ("class", "provider", "type"))
    only_monitor = only_monitor or cls == "stonith"
    actions = [
        action
        for action in _agent_actions(cib, cls, provider, type_)
        if (action.name == "monitor" if only_monitor else action.name not in _NEVER_ADDED)
    ]
    if not any(action.name == "monitor" for action in actions):
        actions.append(agents.AgentAction("monitor"))
    used: set[tuple[str, int | None]] = set()
    for action in actions:
        interval = action.interval or ("60s" if action.name == "monitor" else "0s")
        period = interval_seconds(interval)
        # Operations with the same name need different intervals, so pcs adds seconds until one is free.
        while period is not None and (action.name, period) in used:
            period += 1
            interval = str(period)
        used.add((action.name, period))
        values = {
            "interval": interval,
            "timeout": action.timeout,
            "role": action.role,
            "start-delay": action.start_delay,
            CHECK_LEVEL: "" if action.depth == "0" else action.depth,
        }
        op_settings = {
            name: implied_setting(name, value, at) for name, value in values.items() if value
        }
        yield OperationSpec(implied_setting("name", action.name, at).value, op_settings, at)


def _agent_actions(cib: Cib, cls: str, provider: str, type_: str) -> Sequence[agents.AgentAction]:
    if cls in _SERVICE_CLASSES:
        # Pacemaker generates the metadata of a system service.
        unit = "s" if cib.targets.pacemaker.since("2.1.6") else ""
        timeout, interval = (
            f"{number}{unit}" for number in ((15, 15) if cls == "lsb" else (100, 60))
        )
        names = ("start", "stop", *(("restart", "force-reload") if cls == "lsb" else ()))
        one_off = (agents.AgentAction(name, timeout) for name in names)
        return [*one_off, agents.AgentAction("monitor", timeout, interval)]
    releases = agents.releases(cls, provider, type_)
    return releases[0].actions if releases else ()


def has_known_defaults(primitive: Element) -> bool:
    """Returns whether it is known which operations pcs adds to a primitive."""
    return primitive.get("class") in _SERVICE_CLASSES or bool(_actions_of_all_versions(primitive))


def is_default_in_some_version(primitive: Element, operation: Element) -> bool:
    """Returns whether some version of the primitive's agent suggests an operation with these times."""
    name, timeout, interval = (operation.get(key) or "" for key in ("name", "timeout", "interval"))
    return any(
        (action.name, action.timeout) == (name, timeout) and (action.interval or "0s") == interval
        for action in _actions_of_all_versions(primitive)
    )


def _actions_of_all_versions(primitive: Element) -> list[agents.AgentAction]:
    cls, provider, type_ = (primitive.get(name) or "" for name in ("class", "provider", "type"))
    return [action for agent in agents.releases(cls, provider, type_) for action in agent.actions]


def add_op_element(
    cib: Cib, primitive: Element, operation: OperationSpec, index: int | None = None
) -> Element:
    """Adds an operation to a primitive and returns its element. The caller adds OCF_CHECK_LEVEL, because
    the ids for that depend on the command."""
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
    # An operation that pcs adds by itself gets an empty span, so that no fix edits its text.
    span = at._replace(end=at.start) if name.is_implied else at
    parent = primitive.first("operations") or cib.add(primitive, "operations", span)
    return cib.add(parent, "op", span, attributes, head_end=at.end, index=index)


def operations_named(primitive: Element, name: str) -> list[Element]:
    operations = (op for parent in primitive.all("operations") for op in parent.children)
    return [op for op in operations if op.get("name") == name]
