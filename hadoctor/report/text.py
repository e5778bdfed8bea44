"""Defines the styled pieces of a line, and makes text safe to show: an input must not send control
sequences to the terminal."""

from __future__ import annotations

from collections.abc import Iterator

from hadoctor.command import rewritten


def printable(text: str) -> str:
    """Returns the text with unprintable characters (control characters, text direction marks, unusual
    spaces) replaced by hexadecimal escapes."""
    if text.isprintable():
        return text
    return rewritten(text, lambda part: "".join(map(_escaped, part)))


def _escaped(character: str) -> str:
    if character.isprintable():
        return character
    code = ord(character)
    if character == "\t":
        return "\\t"
    return f"\\x{code:02x}" if code < 256 else f"\\u{code:04x}"


def width(text: str) -> int:
    """Returns the number of terminal columns that the text takes."""
    if text.isascii():
        return len(text)
    from unicodedata import combining, east_asian_width

    return sum(
        0 if combining(char) else 2 if east_asian_width(char) in ("W", "F") else 1 for char in text
    )


def shortened(text: str, columns: int) -> str:
    """Returns the text cut to as many whole words as fit."""
    if width(text) <= columns:
        return text
    words = text.split(" ")
    while len(words) > 1 and width(" ".join(words)) + len(" ...") > columns:
        words.pop()
    return f"{' '.join(words)} …"


def indented_line(style: str, text: str, indent: int = 3) -> list[Piece]:
    """Returns a line with the printable form of a text, and a hanging indent."""
    return [("plain", " " * indent), HANG, (style, printable(text))]


def plural(number: int, word: str) -> str:
    return f"{number} {word}" if number == 1 else f"{number} {word}s"


Piece = tuple[str, str]
"""A style and a text. `color.STYLES` has the colour of each style."""
Lines = Iterator[list[Piece]]

HANG: Piece = ("hang", "")
"""The marker for a hanging indent: if a line is wrapped, its continuation lines begin here. Lines without
it are never wrapped."""


def difference(
    before: bytes,
    after: bytes,
    old: str,
    new: str,
    *,
    is_own_edit: bool = False,
    is_generated: bool = False,
) -> list[str]:
    """Returns a unified diff that `patch` accepts. `old` and `new` are the names of the texts. With
    `is_own_edit`, hadoctor has written the inserted lines, and with `is_generated` all of `after`."""
    from hadoctor.engine.diff import masked_diff

    # Tabs are not escaped: they do no harm, and `patch` needs them to match lines that are indented with
    # tabs.
    return [
        "\t".join(map(printable, line.split("\t")))
        for line in masked_diff(
            before, after, old, new, is_own_edit=is_own_edit, is_generated=is_generated
        )
    ]
