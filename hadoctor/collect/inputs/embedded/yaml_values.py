"""Finds the configurations in YAML values: the variables of the role `ha_cluster`, and strings such as the
content of a file."""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.collect.inputs.embedded import EmbeddedPart
from hadoctor.collect.inputs.embedded.ansible_tasks import Task, reads_crm_text
from hadoctor.collect.inputs.embedded.ansible_variables import variables_of
from hadoctor.collect.inputs.embedded.document import configuration_in
from hadoctor.collect.inputs.embedded.ha_cluster import ROLE_PREFIX, role_scripts
from hadoctor.collect.inputs.embedded.script import parts_of_steps
from hadoctor.collect.inputs.notations import CIB, PCS
from hadoctor.source import Source, Span
from hadoctor.syntax.derived import DerivedSource, Piece, added_piece, joined_text, replace_ranges
from hadoctor.syntax.yaml import Node, Scalar, YamlSequence

_PROSE_KEYS = re.compile(
    r"(?:\w+_)?(?:msg|name|description|prompt|doc\w*|help|notes?|regexp|when|that|argument_specs)"
)
_SCRIPT = re.compile(
    r"#!|(?![\s\S]*^[^#\n]*\w[.:]$)(?:[ \t]*(?:#.*|set -.*|\{%.*%\})?\n)*[ \t]*(?:sudo )?(?:pcs|crm) ",
    re.MULTILINE,
)
"""A script has `#!`, or begins with a cluster command and has no line that ends like a sentence."""


def parts_in_values(
    source: Source, roots: list[Node], tasks: dict[Span, Task]
) -> Iterator[EmbeddedPart]:
    """Yields a configuration for each set of role variables, and for each string that has one. `tasks` has
    those that are read as commands, by their places."""
    todo, seen = roots[::-1], set()
    while todo:
        node = todo.pop()
        if id(node) in seen:
            continue
        seen.add(id(node))
        if isinstance(node, Scalar):
            yield from _string_parts(source, node, node.pieces)
        elif isinstance(node, YamlSequence):
            todo += node.items[::-1]
        elif node.at in tasks:
            stdin = None if reads_crm_text(tasks[node.at]) else tasks[node.at].parameter("stdin")
            todo += filter(None, (node.get("vars"), stdin))
        else:
            if any(key.startswith(ROLE_PREFIX) for key in node.entries):
                for script in filter(None, role_scripts(node, variables_of(source))):
                    lines = ((*line, added_piece("\n", line[-1].end)) for line in script)
                    pieces = [piece for line in lines for piece in line]
                    yield EmbeddedPart(DerivedSource(source, pieces), PCS)
            if isinstance(action := node.get("cib"), Scalar) and action.parsed[:1] != "<":
                seen.add(id(action))
                yield from _string_parts(source, action, _with_indented_lines_joined(action.pieces))
            todo += [
                value for key, (_, value) in node.entries.items() if not _PROSE_KEYS.fullmatch(key)
            ][::-1]


def _with_indented_lines_joined(pieces: list[Piece]) -> list[Piece]:
    """Returns the text of a `cib` action in a cluster script of crmsh, in which an indented line continues
    the one above without a backslash."""
    breaks = re.finditer(r"(?<![\\\s])\s*\n(?=[ \t]+\S)", joined_text(pieces))
    return replace_ranges(pieces, [(*match.span(), " \\\n") for match in breaks])


def _string_parts(source: Source, string: Scalar, pieces: list[Piece]) -> list[EmbeddedPart]:
    if not (string.style == "|" or "\n" in string.parsed.strip() or string.parsed.startswith("<")):
        return []
    variables = variables_of(source)
    if _SCRIPT.match(string.parsed):
        return parts_of_steps(source, [(variables.filled_pieces(string.pieces, {}), False)])
    code = DerivedSource(source, pieces)
    # The notation is recognised without the control tags of Jinja, with which a text may begin.
    bare = Source(source.name, re.sub(rb"(?s)\{%.{0,500}?%\}", b"", code.data))
    part = configuration_in(bare)
    # Other XML formats also have elements such as <group>.
    if not part or (
        part.kind == CIB and not re.search(r"<(?:cib|nvpair|primitive|rsc_)", code.text)
    ):
        return []
    code = DerivedSource(source, variables.filled_pieces(pieces, {}))
    # As an example, it is not taken for the whole configuration, nor paired with other files.
    return [part._replace(source=code, example_key=f"{source.name} {string.at.line}")]
