"""Parses Jinja with Jinja2, to find its syntax errors and the names that it uses. Nothing is rendered, so
unknown filters, tests and variables are accepted.

Jinja2 is imported on first use, as that takes about 0.08 seconds."""

from __future__ import annotations

import re
from functools import cache, lru_cache
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.source import Source, Span

if TYPE_CHECKING:
    from jinja2 import Environment, TemplateSyntaxError, nodes

_EXTENSIONS = ("jinja2.ext.do", "jinja2.ext.loopcontrols", "jinja2.ext.i18n", "jinja2.ext.debug")
_OTHER_DIALECT = r"\A#jinja2:|\{%[-+]?\s*(?:(?:load|import)_(?:yaml|json|text)|profile)\b"
"""A header that may choose other delimiters, or one of Salt's own tags."""
_OPTIONAL_USES = ("default", "d", "defined", "undefined")
"""The filters and tests for a variable that may be undefined."""


class JinjaError(NamedTuple):
    why: str
    at: Span


class ParsedJinja(NamedTuple):
    """What Jinja2 has found in a text. The names leave out those that the text defines itself."""

    error: JinjaError | None = None
    functions: tuple[Span, ...] = ()
    """The name in each call of a function."""
    variables: tuple[Span, ...] = ()
    """The first use of each variable that has to be defined."""


def parse_jinja(source: Source) -> ParsedJinja:
    """Parses a template. The result is empty for a dialect that Jinja2 alone cannot judge."""
    if not re.search(r"\{[{%#]", source.text) or re.search(_OTHER_DIALECT, source.text):
        return ParsedJinja()
    from jinja2 import TemplateSyntaxError

    tree = _parse(source.data)
    if tree is None:
        return ParsedJinja()
    if isinstance(tree, TemplateSyntaxError):
        at = _faulty_part(source, min(tree.lineno, len(source.line_starts)))
        return ParsedJinja(JinjaError(tree.message or "", at))
    try:
        return _used_names(source, tree)
    except RecursionError:
        return ParsedJinja()


def _used_names(source: Source, tree: nodes.Template) -> ParsedJinja:
    from jinja2 import nodes

    defined = _defined_names(tree)
    called = (call.node for call in tree.find_all(nodes.Call))
    functions = [
        name for name in called if isinstance(name, nodes.Name) and name.name not in defined
    ]
    uses: list[nodes.Filter | nodes.Test] = [
        *tree.find_all(nodes.Filter),
        *tree.find_all(nodes.Test),
    ]
    optional = {
        use.node.name
        for use in uses
        if use.name in _OPTIONAL_USES and isinstance(use.node, nodes.Name)
    }
    ignored = defined | optional | {name.name for name in functions}
    variables: dict[str, int] = {}
    for name in tree.find_all(nodes.Name):
        if name.name not in ignored:
            variables.setdefault(name.name, name.lineno)
    return ParsedJinja(
        None,
        tuple(_place_of(source, name.name, name.lineno) for name in functions),
        tuple(_place_of(source, name, line) for name, line in variables.items()),
    )


@cache
def _environment() -> Environment:
    from jinja2 import Environment

    return Environment(extensions=_EXTENSIONS)


@lru_cache(maxsize=8)
def _parse(data: bytes) -> nodes.Template | TemplateSyntaxError | None:
    """Returns the tree or the error; None if the text is beyond the limits of Python. The result is cached,
    because a template is judged when it is read, and again for the findings."""
    from jinja2 import TemplateSyntaxError

    # Ansible doubles the backslashes in expressions, so an escape such as `\x` need not be complete. Only LF
    # ends a line for hadoctor.
    text = re.sub(r"\\[xuUN]|\r", "  ", data.decode("utf-8", "replace"))
    try:
        return _environment().parse(text)
    except TemplateSyntaxError as error:
        return error
    except (RecursionError, ValueError):  # ValueError: a number with thousands of digits
        return None


def _defined_names(tree: nodes.Template) -> set[str]:
    from jinja2 import nodes

    names = {name.name for name in tree.find_all(nodes.Name) if name.ctx != "load"}
    names.update(macro.name for macro in tree.find_all(nodes.Macro))
    names.update(statement.target for statement in tree.find_all(nodes.Import))
    for statement in tree.find_all(nodes.FromImport):
        names.update(name if isinstance(name, str) else name[1] for name in statement.names)
    return names


def _faulty_part(source: Source, line: int) -> Span:
    """Returns the invalid expression in a line, or else the whole line. Jinja2 gives no column."""
    start, text = source.line_starts[line - 1], source.line_bytes(line).decode("latin-1")
    for tag in re.finditer(r"\{\{.*?\}\}", text[:2000]):
        if isinstance(_parse(tag[0].encode("latin-1")), Exception):
            return source.span(start + tag.start(), start + tag.end())
    end = start + len(text.rstrip())
    return source.span(end - len(text.strip()), end)


def _place_of(source: Source, name: str, line: int) -> Span:
    start = source.line_starts[line - 1]
    word = re.compile(rb"(?<![\w.-])%s\b" % re.escape(name.encode()))
    # Literal text before the first tag of the line may have the same word.
    tag = re.search(rb"\{[{%]", source.line_bytes(line))
    use = word.search(source.data, start + (tag.start() if tag else 0)) or word.search(
        source.data, start
    )
    return source.span(*use.span()) if use else source.span(start, start)
