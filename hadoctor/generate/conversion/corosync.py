"""Converts a corosync.conf to the daemon's cmap, JSON or a tree."""

from __future__ import annotations

import json
from collections.abc import Callable, Iterator
from typing import Any

from hadoctor.generate.conversion.result import Converted, Convertible
from hadoctor.model.corosync import Corosync
from hadoctor.source import Source, decode_for_display
from hadoctor.syntax.corosync import parse
from hadoctor.syntax.corosync_tree import Comment, Document, Pair, Section
from hadoctor.syntax.derived import original_span
from hadoctor.target import Target, Targets


def cmap(document: Document, target: Target) -> str:
    """Returns the flat, typed cmap that the daemon builds from the file on the local node, as JSON. With a
    nodelist, that node's own addresses replace every bindnetaddr."""
    corosync = Corosync(document, target)
    values: dict[str, int | str] = {
        path: entry.value if isinstance(entry.value, int) else _decode(entry.value)
        for path, entry in corosync.cmap.entries.items()
    }
    if corosync.assumed_local_node is not None:
        for number, entry in corosync.assumed_local_node.addresses.items():
            path = f"totem.interface.{number}.bindnetaddr"
            if path in values:
                values[path] = _decode(entry.text)
    return json.dumps(dict(sorted(values.items())), indent=2, ensure_ascii=False) + "\n"


def corosync_json(document: Document, target: Target) -> str:
    """Returns the sections and keys as nested JSON, in file order and including repeated ones."""

    def section(node: Section, depth: int) -> list[Any]:
        content: list[Any] = []
        for child in node.children:
            if isinstance(child, Pair):
                content.append({"key": _decode(child.key), "value": _decode(child.value)})
            elif isinstance(child, Section) and depth < MAX_SECTION_DEPTH:
                inner = section(child, depth + 1)
                content.append({"section": _decode(child.name), "content": inner})
        return content

    return json.dumps(section(document.root, 0), indent=2, ensure_ascii=False) + "\n"


MAX_SECTION_DEPTH = 127
"""The maximum depth of sections. A cmap path has at most 254 characters, and each part of it takes at least
one character and a dot."""


def corosync_tree(document: Document, target: Target) -> str:
    """Returns the syntax tree as text, with the line and column of every node."""
    return "".join(line + "\n" for line in _corosync_tree_lines(document.root))


def _corosync_tree_lines(root: Section) -> Iterator[str]:
    todo: list[tuple[int, Any]] = [(0, child) for child in reversed(root.children)]
    while todo:
        depth, node = todo.pop()
        line, column = original_span(
            node.name_span if isinstance(node, Section) else node.span
        ).first
        place = f"{line}:{column}".ljust(8) + "  " * min(depth, MAX_SECTION_DEPTH)
        if isinstance(node, Pair):
            yield f"{place}pair {_decode(node.key)} = {_decode(node.value)}"
        elif isinstance(node, Section):
            end = describe_section_end(node)
            yield f"{place}section {_decode(node.name)} {end}"
            todo.extend((depth + 1, child) for child in reversed(node.children))
        elif isinstance(node, Comment):
            yield f"{place}comment {node.text}"
        else:
            yield f"{place}junk {_decode(node.text)}"


def describe_section_end(section: Section) -> str:
    if not section.closed:
        return "(not closed)"
    return f"(to line {original_span(section.source.span(section.close_start, section.close_start)).line})"


def _decode(latin: str) -> str:
    """Returns a text of the parser, which has one character per byte, decoded as UTF-8."""
    return decode_for_display(latin.encode("latin-1"))


COROSYNC_FORMATS: dict[str, Callable[[Document, Target], str]] = {
    "cmap": cmap,
    "json": corosync_json,
    "tree": corosync_tree,
}


def corosync_configuration(source: Source, targets: Targets) -> Convertible:
    def convert_to(format_name: str) -> Converted:
        document = parse(source, targets.corosync)
        refusals = [
            (problem.at, problem.kind.value)
            for problem in document.problems
            if problem.rejects_file
        ]
        # The other forms keep every value as it is written.
        if format_name == "cmap":
            faults = Corosync(document, targets.corosync).cmap.faults
            refusals += ((fault.at, fault.kind.value) for fault in faults if fault.rejects_file)
        return Converted(COROSYNC_FORMATS[format_name](document, targets.corosync), tuple(refusals))

    return Convertible(source.span(0, 0), COROSYNC_FORMATS, convert_to)
