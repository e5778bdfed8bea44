"""Undoes typesetting: the quotes, dashes, spaces and ligatures of word processors, web pages and PDFs.

Only the syntax is restored. Comments and the inside of quoted values stay as they are, since they
may be meant that way. Texts have one character per byte, as everywhere.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from functools import cache

from hadoctor.inputs.restore import replaced
from hadoctor.model.stray_text import look_alikes
from hadoctor.syntax.derived import Piece

SOFT_HYPHEN = "\xc2\xad"
_CHARACTER = r"\xc2[\x80-\xbf]|[\xe2\xe3\xef][\x80-\xbf]{2}"
_SPACE = r"(?:\xc2\xa0|\xe2\x80[\x80-\x8a\xaf]|\xe3\x80\x80)"
_DASH = r"\xe2\x80[\x90-\x95]|\xe2\x88\x92"
_LIGATURE = r"\xef\xac[\x80-\x86]"
_DOUBLE = r"\xe2\x80[\x9c-\x9e\xb3]|\xc2[\xab\xbb]"
_SINGLE = r"\xe2\x80[\x98-\x9a\xb2]"


class Typeset:
    """Replaces look-alikes, and keeps their names. `soft_hyphen`: what to read for one."""

    def __init__(self, soft_hyphen: str = "-") -> None:
        self._soft_hyphen = soft_hyphen
        self._names: dict[str, None] = {}

    @property
    def cause(self) -> str:
        """What was replaced, for a message; empty if nothing."""
        return f"{' and '.join(self._names)} in the text" if self._names else ""

    def crm(self, text: str) -> str:
        return self._outside(r"^[ \t]*#.*", r"\s|\Z|" + _SPACE, text)

    def xml(self, text: str) -> str:
        # Word processors make one dash of the two hyphens that begin and end a comment.
        dashes = rf"(?:{_DASH}){{1,2}}"
        plain = re.sub(rf"<!(?:--|{dashes})([^<>]*?)(?:--|{dashes})>", r"<!--\1-->", text)
        if plain != text:
            self._names["a typographic dash"] = None
        return self._outside(r"\A\xef\xbb\xbf|<!--[\s\S]*?(?:-->|\Z)", r"[\s/>?]|" + _SPACE, plain)

    def corosync(self, text: str) -> str:
        """Only what spoils whole lines. COR019 names each of the other characters in its place."""
        if re.search(rf"(?m)^[ \t]*{_SPACE}", text):
            blanks = rf"(?:[ \t]|{_SPACE})"
            layout = rf"(?m)^({blanks}*)(?:(#.*)|([\w.]+:?)({blanks}+))?"
            text = re.sub(
                layout,
                lambda m: self._all(m[1]) + (m[2] or m[3] or "") + self._all(m[4] or ""),
                text,
            )
        if re.search(rf"(?m)^[ \t]*\w*{_LIGATURE}", text):
            text = re.sub(rf"(?m)^[ \t]*#.*|{_LIGATURE}", lambda m: self._one(m[0]), text)
        return text

    def _outside(self, comment: str, after_value: str, text: str) -> str:
        """The text with plain quotes around values, and plain characters between them."""
        forms = [comment, rf"\"[^\"\n]*\"(?={after_value})"]
        forms += (
            rf"({plain}|{odd})((?:(?!{plain}|{odd}).)*)({plain}|{odd})(?={after_value})"
            for plain, odd in (('"', _DOUBLE), ("'", _SINGLE))
        )
        forms += r"\"[^\"\n]*\"|'[^'\n]*'", _CHARACTER
        # If no hyphen is left at all, those in values were replaced too.
        hyphens = re.search(r"\w-\w", text) is None and re.search(rf"(?:{_DASH})\w+=", text)

        def inside(value: str) -> str:
            return (
                re.sub(rf"(?<=\w)(?:{_DASH})", lambda m: self._one(m[0]), value)
                if hyphens
                else value
            )

        def piece(match: re.Match[str]) -> str:
            if match.lastindex is None:
                return inside(match[0]) if match[0][0] in "\"'" else self._one(match[0])
            first, value, last = match.groups()[match.lastindex - 3 : match.lastindex]
            return self._one(first) + inside(value) + self._one(last)

        return replaced("(?m)" + "|".join(forms), piece, text)

    def _all(self, text: str) -> str:
        return re.sub(_CHARACTER, lambda match: self._one(match[0]), text)

    def _one(self, character: str) -> str:
        if character not in _known():
            return character
        meant, name = _known()[character]
        self._names[name] = None
        return self._soft_hyphen if character == SOFT_HYPHEN else meant


def plain_pieces(command: Piece) -> Iterator[Piece]:
    """A command line with plain characters outside its quoted values."""
    text, done = command.text, 0
    for found in re.finditer(rf"""\"[^"\n\xe2]*"|'[^'\n\xe2]*'|({_CHARACTER})""", text):
        if found[1] in _known():
            start, end = found.span()
            # Word processors make one dash of the two hyphens of a long option.
            long = re.match(rf"\s(?:{_DASH})(?!inf)[a-z]{{2}}", text[start - 1 : end + 3])
            yield Piece(text[done:start], command.start + done, command.start + start)
            yield Piece(
                "--" if long else _known()[found[1]][0], command.start + start, command.start + end
            )
            done = end
    yield Piece(text[done:], command.start + done, command.end)


def invisible_in_value(text: str) -> bool:
    """Whether a quoted value has an odd space, or a character without width."""
    invisible = rf"{_SPACE}|{SOFT_HYPHEN}|\xe2\x80[\x8b-\x8d]|\xe2\x81\xa0"
    values = re.finditer(r"""(?m)^[ \t]*#.*|("[^"\n]*"|'[^'\n]*')""", text)
    return any(one[1] and re.search(invisible, one[1]) for one in values)


@cache
def _known() -> dict[str, tuple[str, str]]:
    return {
        character.encode().decode("latin-1"): meant
        for character, meant in look_alikes().items()
        if not character.isascii() and not "\ud800" <= character <= "\udfff"
    }
