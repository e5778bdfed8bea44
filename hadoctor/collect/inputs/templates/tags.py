"""Finds and classifies the tags of Jinja, ERB, EPP and Go templates."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import NamedTuple

_TAG_START = re.compile(r"\{[{%]|(?<!\$)\{#|<%")
_TAG_ENDS = {"{{": "}}", "{%": "%}", "{#": "#}", "<%": "%>"}
_MAX_TAG_LENGTH = 2000
_GO_CONTROL = r"(?:if|range|with) .*|else(?: if .*)?|end|/\*.*|\$\w+ :?= .*"
"""The `{{ … }}` tags of Go templates that print nothing."""
_TAG_KINDS = (
    ("elif", r"(?:\} ?)?(?:elif|elsif|else if|when)\b(.*)"),
    ("else", r"(?:\} ?)?else\b()"),
    ("end", r"(?:end(?:if|for|macro|set|call|filter|block|with|load)?\b|\}$)()"),
    ("if", r"if\b(.*)"),
    ("if", r"(unless\b.*)"),
    ("for", r"(?:for|range|while)\b(.*)"),
    ("for", r"(.*(?:\bdo|\{) ?\|[^|]*\||.*\|[^|]*\| ?\{|.*\bdo)$"),
    ("unused", r"(?:macro\b|load_\w+ as \w+$|set \w+$|case\b)()"),
    ("block", r"(?:block|filter|with|call)\b()"),
    ("include", r"(?:include|extends)\b()"),
)
"""The kind of a control tag, by a pattern whose group is its condition. The text in an `unused` block, such
as a macro, is not printed in its place; that in a `block` always is."""


class Tag(NamedTuple):
    """A tag of a template language."""

    start: int
    end: int
    kind: str
    """`value` if it prints something, `silent` if it neither prints nor selects lines, or a kind from
    `_TAG_KINDS`."""
    condition: str = ""


def find_tags(text: str) -> Iterator[Tag]:
    at, last_erb_end = 0, text.rfind("%>")
    while opening := _TAG_START.search(text, at):
        start, at = opening.span()
        # An ERB tag may hold a whole program, so its length is not limited.
        close = text.find(
            _TAG_ENDS[opening[0]],
            at,
            last_erb_end + 2 if opening[0] == "<%" else at + _MAX_TAG_LENGTH,
        )
        body = text[at:close] if close > 0 else ""
        # `totem {{` is a typo, and `node {# first` has a comment.
        if not body or (opening[0] != "{%" and start and _is_section_brace(text, start, body)):
            continue
        at = close + 2
        code = " ".join(body.strip("-+~").split())
        if opening[0] == "{#" or body[0] == "#":
            yield Tag(start, at, "silent")
        elif body[0] == "=" or (opening[0] == "{{" and not re.fullmatch(_GO_CONTROL, code)):
            # A tag such as `{{ header }}` at the beginning of a line is meant to print a comment.
            comment = re.match(r"\S*(?:managed|header|banner)\w*(?:$| ?\|)|.*\| ?comment\b", code)
            alone = not text[max(0, start - 80) : start].rpartition("\n")[2]
            yield Tag(start, at, "silent" if comment and alone else "value")
        else:
            yield Tag(start, at, *_classify_tag(code))


def bare_ansible_managed(all_tags: list[Tag], text: str) -> Tag | None:
    """Returns a tag `{{ ansible_managed }}` that begins a line. Ansible prints its text without a `#`."""
    lines = re.finditer(r"(?m)^[ \t]*(\{\{ *ansible_managed *-?\}\})", text)
    starts = {line.start(1) for line in lines}
    return next((tag for tag in all_tags if tag.start in starts), None)


def _is_section_brace(text: str, start: int, body: str) -> bool:
    """Returns whether the brace at `start` opens a section of a corosync.conf rather than a tag."""
    line = text[max(0, start - 40) : start].rpartition("\n")[2]
    return "\n" in body and text[start] == "{" and bool(re.fullmatch(r"\s*[a-z_]+ ?", line))


def _classify_tag(code: str) -> tuple[str, str]:
    # Only the two ends of long code matter for its kind.
    code = code if len(code) < 300 else f"{code[:150]} {code[-150:]}"
    # Ruby code that closes its own blocks selects no lines.
    if re.search(r"[ ;]end$", code) and not code.startswith("end"):
        return "silent", ""
    for kind, pattern in _TAG_KINDS:
        if match := re.match(pattern, code):
            return kind, match[1].strip(" {:")
    return "silent", ""
