"""Text that gets into a value by mistake: comments, braces, quotes, variables of templates, and
characters that only look like ASCII.

Texts are decoded as Latin-1 here, as in the syntax tree: one character is one byte."""

from __future__ import annotations

import re
from functools import cache

from hadoctor.model.cmap import KEY_CHARACTERS

_COMMENT = re.compile(r"(?:[ \t]+|^)#|[ \t]+//|^//(?=[ \t])")
_TEMPLATE = re.compile(r"\{\{[^{}\n]*\}\}|\{%[^}\n]*%\}|\{#.*?#\}|\$\{[^}\n]*\}|<%.*?%>")
"""Matches the tags of Jinja, the variables of a shell, and the tags of ERB."""
_UNUSUAL_CHARACTER = re.compile(r"[^\t\n\r -~]|\r(?!\n)")


def comment_start(value: str) -> int | None:
    """Returns the position in a value where a comment begins, including the blanks before it; None without
    a comment."""
    match = _COMMENT.search(value)
    if match is None:
        return None
    before = value[: match.start()]
    if before.count('"') % 2 or before.count("'") % 2:
        return None  # inside of quotes, as in a command
    return match.start()


def text_in_quotes(value: str) -> str | None:
    """Returns the text inside a pair of quotes around the whole value; None if it is not quoted."""
    if len(value) >= 2 and value[0] == value[-1] and value[0] in "\"'":
        return value[1:-1]
    return None


def ends_with_brace(value: str) -> bool:
    """Returns whether the value ends with a closing brace that was meant to close the section."""
    return value == "}" or value.endswith((" }", "\t}"))


def find_template_tag(text: str) -> str | None:
    """Returns the first template variable or tag that was not filled in, or None."""
    match = _TEMPLATE.search(text)
    return match[0] if match else None


def illegal_characters(name: str) -> str:
    """Returns the characters of a name that corosync does not allow, without duplicates."""
    if KEY_CHARACTERS.issuperset(name):
        return ""
    return "".join(
        dict.fromkeys(character for character in name if character not in KEY_CHARACTERS)
    )


def has_unusual_characters(text: str) -> bool:
    """Returns whether a text has anything except printable ASCII, blanks, tabs and line ends."""
    return not text.isascii() or _UNUSUAL_CHARACTER.search(text) is not None


@cache
def look_alikes() -> dict[str, tuple[str, str]]:
    """Returns the characters that are invisible or look like ASCII, each with the intended text and a
    description."""
    table = {
        "\ufeff": ("", "a byte order mark"),
        "\u200b": ("", "a zero-width space"),
        "\u200c": ("", "a zero-width non-joiner"),
        "\u200d": ("", "a zero-width joiner"),
        "\u2060": ("", "a word joiner"),
        "\u00ad": ("", "a soft hyphen"),
        "\u00a0": (" ", "a no-break space"),
        "\u202f": (" ", "a narrow no-break space"),
        "\u3000": (" ", "an ideographic space"),
        "\r": ("", "a carriage return inside the line"),
    }
    for intended, description, variants in (
        (" ", "a typographic space", map(chr, range(0x2000, 0x200B))),
        ("'", "a typographic quote", "\u2018\u2019\u201a\u2032"),
        ('"', "a typographic quote", "\u201c\u201d\u201e\u2033\u00ab\u00bb"),
        ("-", "a typographic dash", map(chr, (*range(0x2010, 0x2016), 0x2212))),
        # Single bytes of Latin-1 and Windows: not UTF-8, so they come as lone surrogates.
        (" ", "a no-break space (Latin-1)", "\udca0"),
        ("'", "a typographic quote (Windows)", "\udc91\udc92"),
        ('"', "a typographic quote (Windows)", "\udc93\udc94"),
        ("-", "a typographic dash (Windows)", "\udc96\udc97"),
        ("", "a control character", map(chr, (*range(9), 11, 12, *range(14, 32), 127))),
    ):
        table.update(dict.fromkeys(variants, (intended, description)))
    # Unicode has these ligatures from U+FB00 on.
    for code, letters in enumerate(("ff", "fi", "fl", "ffi", "ffl", "st", "st"), 0xFB00):
        table[chr(code)] = (letters, "a ligature")
    # The full-width forms are in the order of ASCII, at a distance of 0xFEE0.
    for code in range(0xFF01, 0xFF5F):
        table[chr(code)] = (chr(code - 0xFEE0), "a full-width character")
    return table


def decode_utf8(text: str) -> str:
    """Returns the text decoded as UTF-8, with invalid bytes as lone surrogates."""
    return text.encode("latin-1").decode("utf-8", "surrogateescape")


def replace_look_alikes(text: str) -> str:
    """Returns the text with ASCII characters instead of their look-alikes."""
    if not has_unusual_characters(text):
        return text
    table = look_alikes()
    return "".join(
        table[character][0] if character in table else character for character in decode_utf8(text)
    )


def is_valid_without_look_alikes(name: str) -> bool:
    """Returns whether a name has unusual characters, and would be valid or a comment with ASCII instead of
    the look-alikes."""
    intended = replace_look_alikes(name).strip()
    return has_unusual_characters(name) and (
        intended.startswith("#") or not illegal_characters(intended)
    )


def is_junk(text: str) -> bool:
    """Returns whether the line would be invalid even with ASCII characters instead of look-alikes: it is
    not blank or a comment, and has no brace or colon."""
    stripped = replace_look_alikes(text).strip()
    return (
        bool(stripped)
        and not stripped.startswith("#")
        and not any(sign in stripped for sign in "{:}")
    )


def clean_value(value: str) -> str:
    """Returns the value without a comment, quotes and look-alikes."""
    start = comment_start(value)
    text = replace_look_alikes(value if start is None else value[:start]).strip()
    inner = text_in_quotes(text)
    return text if inner is None else inner.strip()
