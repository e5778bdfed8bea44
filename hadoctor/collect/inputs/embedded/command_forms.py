"""Fills in a form for a pcs command with the values of a YAML mapping.

    {a.b}        the value of the key b in a; `0` is the first item of a list. A list gives a word for each
                 item, which is `name=value` for an item with these two keys.
    {a:filter}   the value, rewritten by a function in `_FILTERS`
    {a=x} {a!x}  nothing, but the value must be x, or must not be x
    (x|y)        the first alternative that can be filled in
    [x|y]        the same, or nothing
    <a: x>       x for each item of the list a

A form or alternative cannot be filled in if one of its values is missing. The result is a list of pieces,
each of which has its start and end in the YAML file."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable
from functools import cache

from hadoctor.syntax.derived import FilledPiece, Piece, added_piece, joined_text, replace_ranges
from hadoctor.syntax.yaml import Node, Scalar, YamlSequence, items_at, node_at

Pieces = list[Piece]
ReadScalar = Callable[[Scalar], Pieces]
"""Returns what a value becomes in a command."""


def shell_quoted(word: Pieces) -> Pieces:
    """Returns a text as one word for a shell."""
    text = joined_text(word)
    if re.fullmatch(r"[\w.:=/,@+-]*", text, re.ASCII):
        return word
    inner = ((*match.span(), "'\\''") for match in re.finditer("'", text))
    return replace_ranges(word, [(0, 0, "'"), *inner, (len(text), len(text), "'")])


def fill_command(form: str, scope: Node, read: ReadScalar) -> Pieces:
    """Returns the filled-in form as a pcs command; empty if it cannot be filled in."""
    filled = _fill(form, scope, read)
    if filled is None:
        return []
    command = [added_piece("pcs ", scope.at.start)]
    for piece, following in zip(filled, [*filled[1:], ""], strict=False):
        # The text of the form has no place of its own. A prefix such as `id=` gets that of its value.
        if isinstance(piece, str):
            at = (
                following.start
                if piece != " " and isinstance(following, Piece)
                else command[-1].end
            )
            if piece != " " or (following not in ("", " ") and command[-1].text != "pcs "):
                command.append(added_piece(piece, at))
        else:
            command.append(piece)
    return command


def _fill(form: str, scope: Node, read: ReadScalar) -> list[Piece | str] | None:
    """Returns the first alternative of a form that can be filled in; None if there is none."""
    for alternative in _split(form):
        filled: list[Piece | str] = []
        for element in alternative:
            if (more := _fill_element(element, scope, read)) is None:
                break
            filled += more
        else:
            return filled
    return None


@cache
def _split(form: str) -> list[list[str]]:
    """Returns the elements of each alternative: blanks, literal words, and whatever is in brackets."""
    alternatives: list[list[str]] = [[]]
    depth = start = 0
    for token in re.finditer(r"[^][(){}<>| ]+|.", form):
        depth += (token[0] in "([{<") - (token[0] in ")]}>")
        if not depth:
            if token[0] == "|":
                alternatives.append([])
            else:
                alternatives[-1].append(form[start : token.end()])
            start = token.end()
    return alternatives


def _fill_element(element: str, scope: Node, read: ReadScalar) -> list[Piece | str] | None:
    bracket, inner = element[0], element[1:-1]
    if bracket in "([":
        filled = _fill(inner, scope, read)
        return filled if bracket == "(" else filled or []
    if bracket == "<":
        path, form = inner.split(": ", 1)
        return _join(_fill(form, item, read) for item in items_at(scope, path))
    if bracket != "{":
        return [element]
    path, operator, operand = (*re.split(r"([=!:])", inner), "", "")[:3]
    node = node_at(scope, path)
    if isinstance(node, YamlSequence) and operand in ("", "list"):
        return _join(_fill("{}|{name}=[{value}]", item, read) for item in node.items)
    value = _boolean(node) or read(node) if isinstance(node, Scalar) and not _is_null(node) else []
    if operator in ("=", "!"):
        text = joined_text(value).lower()
        text = {"yes": "true", "no": "false"}.get(text, text)
        return [] if (text == operand.lower()) == (operator == "=") else None
    if operator and value:
        value = _FILTERS[operand](value, lambda key: _fill(f"{{{key}}}", scope, read) or [])
    return list(value) if joined_text(value).strip() else None


def _join(items: Iterable[list[Piece | str] | None]) -> list[Piece | str] | None:
    return [piece for item in items if item for piece in (" ", *item)][1:] or None


def _is_null(scalar: Scalar) -> bool:
    return not scalar.style and scalar.text in ("~", "null")


def _boolean(scalar: Scalar) -> Pieces:
    """Returns `true` or `false` for another spelling of these in YAML; otherwise nothing."""
    word = re.fullmatch(
        r"(True|TRUE|[Yy]es|YES|[Oo]n|ON)|False|FALSE|[Nn]o|NO|[Oo]ff|OFF", scalar.text
    )
    return (
        [Piece("true" if word[1] else "false", *scalar.at[1:])] if word and not scalar.style else []
    )


Lookup = Callable[[str], list[Piece | str]]
"""Returns the value of another parameter."""


def _clone_id(options: Pieces, parameter: Lookup) -> Pieces:
    """The module renames the clone to its parameter `name`. In pcs, that is the word after `promotable`."""
    name = [piece for piece in parameter("name") if isinstance(piece, Piece)]
    keyword = re.search(r"(?<!\S)promotable(?!\S)", joined_text(options))
    end = keyword.end() if keyword else 0
    return replace_ranges(options, [(end, end, " "), (end, end, name)]) if keyword else options


def _addresses(nodes: Pieces, _parameter: Lookup) -> Pieces:
    """Rewrites `n1,10.0.0.1` as `n1 addr=n1 addr=10.0.0.1`. A list that a template builds stays unknown."""
    text = joined_text(nodes)
    if "{" in text:
        return [Piece("{{ node_list }}", nodes[0].start, nodes[-1].end)]
    commas = re.finditer(r"(?<!\S)([^\s,]+),|,", text)
    return replace_ranges(
        nodes,
        [(c.end() - 1, c.end(), f" addr={c[1]} addr=" if c[1] else " addr=") for c in commas],
    )


def _list(word: Pieces, _parameter: Lookup) -> Pieces:
    """Splits a text at its commas, as Ansible does if it expects a list."""
    text = joined_text(word)
    commas = () if "{" in text else re.finditer(",", text)
    return replace_ranges(
        word, [(*comma.span(), "' '" if text[0] == "'" else " ") for comma in commas]
    )


def _fence_agent(agent: Pieces, _parameter: Lookup) -> Pieces:
    """Returns a fence agent without its class, and nothing for any other agent."""
    prefix = re.match(r"'?(stonith:)", joined_text(agent))
    return replace_ranges(agent, [(*prefix.span(1), "")]) if prefix else []


def _offset(value: Pieces, _parameter: Lookup) -> Pieces:
    """Returns a number that differs for each place at which a value is written."""
    first = value[0]
    suffix = f"-{first.value.start}" if isinstance(first, FilledPiece) else ""
    return [added_piece(f"{first.start}{suffix}", first.start)]


_FILTERS: dict[str, Callable[[Pieces, Lookup], Pieces]] = {
    "clone_id": _clone_id,
    "addresses": _addresses,
    "list": _list,
    "fence_agent": _fence_agent,
    "offset": _offset,
}
