"""A person who reads a printed procedure: which commands they run, on which nodes, and when they stop."""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from typing import NamedTuple

from ..cluster import Cluster
from ..inside import Result
from ..node import Node
from ..polling import until

LIMIT = 150.0
_HEADING = re.compile(r"(.*)(?:, on|\. On) (this node|[\w.-]+(?:(?:, | and )[\w.-]+)*):")
_CONTINUES = ("Then,", "When ", "Only if each check")
_HAS_CONDITION = ("If ", "Only ")
_PLACE = re.compile(r"    # on (every node|another node)\b")
_PATIENCE = 90
_CANNOT_TELL = 3
"""The exit code of `plan --stop` that leaves the decision to the reader."""


class Typed(NamedTuple):
    node: str
    command: str
    result: Result
    is_as_expected: bool = True
    """Whether it has succeeded, or shows what its comment asks for."""


def places(cluster: Cluster, node: Node, command: str) -> Sequence[Node]:
    """Returns the nodes that the comment of a command names, or else the one that printed it."""
    match = _PLACE.search(command)
    others = [one for one in cluster.nodes if one.name != node.name]
    if match is None:
        return [node]
    return [node, *others] if match[1] == "every node" else others[:1]


class Reader(NamedTuple):
    """Runs the commands with `$`, and the steps for nodes that have no condition in words."""

    cluster: Cluster
    node: Node
    chosen: Sequence[str] = ()
    """Parts of the commands whose condition is true. One of them chooses all steps of its sequence."""
    fill: Mapping[str, str] = {}
    """Values for placeholders."""
    on_line: Callable[[str], object] = lambda _: None
    codes: Collection[str] = ()
    """The findings that the procedure repairs."""

    def follow(self, lines: Sequence[str]) -> Iterator[Typed]:
        for sequence in _sequences(lines):
            is_chosen = any(part in line for line in sequence for part in self.chosen)
            if _HEADING.fullmatch(sequence[0]):
                is_wanted = is_chosen or not sequence[0].startswith(_HAS_CONDITION)
                yield from self._follow_sequence(sequence, is_wanted)
                continue
            (line,) = sequence
            if line.startswith("$ ") or (is_chosen and line.startswith("  ")):
                for node in places(self.cluster, self.node, line):
                    yield self._type(node, line[2:], {})
            self.on_line(line)

    def _follow_sequence(self, lines: Sequence[str], is_wanted: bool) -> Iterator[Typed]:
        """Goes from node to node, and does all that stands under a heading before leaving a node."""
        for heading, *rows in _split(lines, _HEADING.fullmatch):
            nodes = self._named(re.sub(_HEADING, r"\2", heading)) if is_wanted else []
            self.on_line(heading)
            outputs: dict[str, str] = {}
            for node in nodes:
                if not is_wanted:
                    break
                self._wait(heading, node)
                for row in rows:
                    typed = self._type(node, row[2:], outputs)
                    yield typed
                    if not typed.is_as_expected and "    # must " in row:
                        is_wanted = False
                        break
            for row in rows:
                self.on_line(row)

    def _named(self, names: str) -> list[Node]:
        if names in ("this node", "one node"):
            return [self.node]
        return [self.cluster[name] for name in re.split(", | and | or ", names)]

    def _wait(self, heading: str, node: Node) -> None:
        count = sum(one.pid is not None for one in self.cluster.nodes)
        online = """crm_mon -1 --output-as=xml | grep -c 'online="true".*pending="false".*type="member"'"""
        tests = {
            "lists all nodes": f"corosync-quorumtool -s | grep '^Nodes: *{count}$'",
            "all nodes as online": f"{online} | grep -x {count}",
            "shows a DC": "crm_mon -1 --output-as=xml | grep 'current_dc present=.true'",
        }
        for test in (test for words, test in tests.items() if words in heading):
            assert until(lambda test=test: node.sh(test).code == 0, bool, _PATIENCE), heading

    def _type(self, node: Node, command: str, outputs: dict[str, str]) -> Typed:
        for placeholder, value in self.fill.items():
            command = command.replace(placeholder, value)
        result = node.run("bash", "-c", command, timeout=LIMIT)
        is_same = outputs.setdefault(command, result.out) == result.out
        return Typed(
            node.name,
            command,
            result,
            _is_as_expected(command, result, self.codes, is_same=is_same),
        )


def _is_as_expected(command: str, result: Result, codes: Collection[str], *, is_same: bool) -> bool:
    demand, _, text = command.partition("    # must ")[2].partition(": ")
    shown = " ".join(result.out.split())
    if demand == "show nothing":
        return not shown
    if demand == "show the same on each node":
        return is_same and result.code == 0
    if demand.startswith("only object"):
        objections = re.findall(r"(?m)^  - .*", result.out)
        is_known = all(any(code in line for code in codes) for line in objections)
        return result.code in (0, _CANNOT_TELL) or (bool(objections) and is_known)
    if demand == "begin with":
        return shown.startswith(text)
    return f" {text}" in f" {shown}" if text else result.code == 0


def _sequences(lines: Sequence[str]) -> Iterator[list[str]]:
    """Yields the steps for nodes that belong together, and each other line by itself."""
    sequence: list[str] = []
    for line in lines:
        is_heading = _HEADING.fullmatch(line)
        if sequence and (line.startswith("  ") or (is_heading and line.startswith(_CONTINUES))):
            sequence.append(line)
            continue
        if sequence:
            yield sequence
        sequence = [line] if is_heading else []
        if not is_heading:
            yield [line]
    if sequence:
        yield sequence


def _split(lines: Sequence[str], is_start: Callable[[str], object]) -> list[list[str]]:
    groups: list[list[str]] = []
    for line in lines:
        if is_start(line):
            groups.append([])
        groups[-1].append(line)
    return groups
