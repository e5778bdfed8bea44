"""Transforms `fencing_topology`."""

from __future__ import annotations

from collections import Counter
from typing import NamedTuple

from hadoctor.model.crm.implied_levels import ImpliedTarget
from hadoctor.model.crm.reading.transformer import Transformer
from hadoctor.syntax.crm.parser import Token
from hadoctor.syntax.element import Element, Value

_NO_TARGET = "@@"
"""The shell's placeholder for an omitted target. Writing `@@:` has the same effect as omitting it."""


class _Target(NamedTuple):
    """The target of a fencing level. `attributes` name it in the CIB."""

    attributes: dict[str, Value]
    numbering_key: str
    """The key under which the shell numbers the levels: the node, the pattern, or the name of the node
    attribute without its value."""

    @property
    def is_omitted(self) -> bool:
        return self.numbering_key == _NO_TARGET and set(self.attributes) <= {"target"}


class Fencing(Transformer):
    def fencing_topology(self, keyword: Token, *parts: _Target | Token) -> Element:
        target = _Target({}, _NO_TARGET)
        levels: list[tuple[_Target, Token]] = []
        for part in parts:
            if isinstance(part, _Target):
                target = part
            else:
                levels.append((target, part))
        if levels and levels[0][0].is_omitted:
            # The levels apply to every node that the CIB has so far, whatever targets follow.
            nodes = [_Target({"target": Value(node)}, node) for node in self.dialect.nodes]
            if not nodes and self.dialect.in_cluster:
                nodes = [_Target({"target-pattern": ImpliedTarget(".*")}, _NO_TARGET)]
            levels = [(node, devices) for node in nodes for _, devices in levels]
        topology = self.new_element("fencing-topology", keyword)
        counts: Counter[str] = Counter()
        for target, devices in levels:
            counts[target.numbering_key] += 1
            topology.children.append(self._new_level(target, counts[target.numbering_key], devices))
        return topology

    def node_target(self, token: Token) -> _Target:
        return _Target({"target": token.value("value")}, token.match["value"])

    def pattern_target(self, token: Token) -> _Target:
        return _Target({"target-pattern": token.value("value")}, token.match["value"])

    def attribute_target(self, token: Token) -> _Target:
        name, value = token.value("name"), token.value("value")
        return _Target({"target-attribute": name, "target-value": value}, name.text)

    def fencing_devices(self, token: Token) -> Token:
        return token

    def _new_level(self, target: _Target, index: int, devices: Token) -> Element:
        level = self.new_element("fencing-level", devices)
        # This keeps the shell's order of attributes: `target` comes first, but the other kinds of target
        # last.
        if "target" in target.attributes:
            level.attributes.update(target.attributes)
        level.attributes["index"] = Value(str(index))
        level.attributes["devices"] = devices.value()
        level.attributes.update(target.attributes)
        return level
