"""Parses Salt's state files, which Jinja renders before they are YAML, and finds their commands."""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.collect.inputs.templates.branches import (
    conditions_by_reading,
    parse_blocks,
    selected_blocks,
)
from hadoctor.collect.inputs.templates.tags import Tag, find_tags
from hadoctor.source import Source, Span
from hadoctor.syntax.derived import DerivedSource, copied_piece
from hadoctor.syntax.yaml import (
    Node,
    Scalar,
    YamlError,
    YamlMapping,
    items_at,
    node_at,
    parse_documents,
    text_at,
)


class _Rendered(DerivedSource):
    """A state file with one branch of each condition and one round of each loop. Its `{{ … }}` remain."""


def in_state_file(at: Span) -> Span:
    """Returns a place in a rendering as a place in its state file, and any other place as it is."""
    return at.source.in_base(at.start, at.end) if isinstance(at.source, _Rendered) else at


def parse_states(source: Source) -> list[Node]:
    """Returns the roots of as many renderings as are needed to have each branch. Raises YamlError if none of
    them is valid."""
    roots: list[Node] = []
    errors = []
    for text in _renderings(source):
        values = [(tag.start, tag.end) for tag in find_tags(text.text)]
        try:
            roots += parse_documents(text, opaque=values)
        except YamlError as error:
            errors.append(YamlError(error.why, in_state_file(error.at)))
    if errors and not roots:
        raise errors[0]
    return roots


def _renderings(source: Source) -> list[Source]:
    tags = list(find_tags(source.text))
    blocks = parse_blocks(tags, len(source.data)) if tags else None
    if not blocks:
        return [source]
    is_printed = bytearray(b"\1" * len(source.data))
    for start, end in (_omitted_range(source.text, tag) for tag in tags):
        is_printed[start:end] = bytes(end - start)
    renderings: dict[bytes, Source] = {}
    for holds in conditions_by_reading(blocks, 2, len(source.data)):
        pieces = (
            copied_piece(source, *run.span())
            for block, rounds in selected_blocks(blocks, holds, 0)
            if not any(rounds)
            for run in re.compile(b"\1+").finditer(is_printed, block.start, block.end)
        )
        rendered = _Rendered(source, pieces)
        renderings.setdefault(rendered.data, rendered)
    return list(renderings.values())


def _omitted_range(text: str, tag: Tag) -> tuple[int, int]:
    """Returns what a rendering leaves out for a tag. A control tag takes its line with it if it is alone
    there. A value is only left out if it fills an unindented line, as a macro for whole states does."""
    line_start = text.rfind("\n", 0, tag.start) + 1
    rest = re.compile(r"[ \t\r]*(?:\n|\Z)").match(text, tag.end)
    before = text[line_start : tag.start]
    if tag.kind == "value":
        return tag.start, rest.end() if rest and not before else tag.start
    return (line_start, rest.end()) if rest and not before.strip() else (tag.start, tag.end)


def state_commands(name: Scalar, state: Node) -> Iterator[Scalar]:
    """Yields the commands of the state with the id `name`, if it is a `cmd.run`."""
    function = state.get("cmd.run") if isinstance(state, YamlMapping) else None
    options = items_at(function or node_at(state, "cmd"))
    if not (function or text_at(state) == "cmd.run" or "run" in map(text_at, options)):
        return
    several = [item for option in options for item in items_at(option, "names")]
    single = [item for option in options if (item := node_at(option, "name"))]
    for command in several or single or [name]:
        if isinstance(command, Scalar):
            yield command
        elif isinstance(command, YamlMapping):
            # An item of `names` may have options of its own.
            yield from (key for key, _ in command.entries.values())
