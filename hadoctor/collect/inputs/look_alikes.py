"""Undoes typesetting: the quotes, dashes, spaces and ligatures of word processors, web pages and PDFs.

Only the syntax is restored. Comments and the inside of quoted values stay as they are, since they may
be meant that way."""

from __future__ import annotations

import re
from collections.abc import Iterator
from functools import cache

from hadoctor.collect.inputs import embedded
from hadoctor.collect.inputs.notations import CIB, CONF, CRM
from hadoctor.collect.inputs.restore import substitute
from hadoctor.model.stray_characters import look_alikes
from hadoctor.source import Source, TooLargeError
from hadoctor.syntax.derived import Piece
from hadoctor.target import Targets

LOOK_ALIKE = r"\xc2[\x80-\xbf]|[\xe2\xe3\xef][\x80-\xbf]{2}"
"""A character outside ASCII that may be a look-alike, in UTF-8."""
TYPOGRAPHIC_DASH = r"\xe2\x80[\x90-\x95]|\xe2\x88\x92"


def plain_pieces(command: Piece) -> Iterator[Piece]:
    """Yields a command line with ASCII characters outside its quoted values."""
    text, position = command.text, 0
    for match in re.finditer(rf"""\"[^"\n\xe2]*"|'[^'\n\xe2]*'|({LOOK_ALIKE})""", text):
        if match[1] in ascii_replacements():
            start, end = match.span()
            # Word processors make one dash of the two hyphens of a long option. `-inf` is a score.
            long = re.match(
                rf"\s(?:{TYPOGRAPHIC_DASH})(?!inf)[a-z]{{2}}", text[start - 1 : end + 3]
            )
            yield Piece(text[position:start], command.start + position, command.start + start)
            yield Piece(
                "--" if long else ascii_replacements()[match[1]][0],
                command.start + start,
                command.start + end,
            )
            position = end
    yield Piece(text[position:], command.start + position, command.end)


@cache
def ascii_replacements() -> dict[str, tuple[str, str]]:
    """Returns the ASCII replacement and the name of each look-alike, by its UTF-8 bytes read as Latin-1."""
    return {
        character.encode().decode("latin-1"): meant
        for character, meant in look_alikes().items()
        # Surrogates cannot be encoded.
        if not character.isascii() and not "\ud800" <= character <= "\udfff"
    }


def without_look_alikes(data: bytes, kind: str, targets: Targets) -> tuple[bytes, str]:
    """Replaces the look-alikes of ASCII characters, such as typographic quotes and dashes, in the syntax of a
    text. Returns the new text, and the names of the replaced characters.

    The text is unchanged if the real program accepts it with the look-alikes."""
    text, replacer = data.decode("latin-1"), LookAlikeReplacer()
    if kind == CONF:
        return replacer.corosync(text).encode("latin-1"), replacer.description
    if kind == CIB:
        plain = data if _is_well_formed(data) else replacer.xml(text).encode("latin-1")
        return plain, replacer.description
    # A soft hyphen is either a hyphen or nothing: take the text in which the crm shell finds the fewest
    # errors. The original wins a tie.
    candidates = [replacer.crm(text).encode("latin-1")]
    if not replacer.description:
        return data, ""
    if SOFT_HYPHEN in text:
        candidates.append(LookAlikeReplacer("").crm(text).encode("latin-1"))
    best = min((data, *candidates), key=lambda candidate: _count_crm_errors(candidate, targets))
    return best, "" if best is data else replacer.description


def _is_well_formed(data: bytes) -> bool:
    """Returns whether the text is well-formed XML. A text with a DOCTYPE, which may define anything, counts
    as well-formed and is left to our own parser."""
    from pyexpat import ExpatError, ParserCreate

    try:
        return b"<!DOCTYPE" in data or bool(ParserCreate().Parse(data, True))
    except (ExpatError, ValueError, LookupError):
        return False


def _count_crm_errors(data: bytes, targets: Targets) -> int:
    """Returns how many errors the crm shell would report, not counting references to undefined ids."""
    from hadoctor.model.crm.load import load

    try:
        parts = embedded.parts_or_whole(Source("", data), CRM)
        loaded = (load(part.source, targets) for part in parts if part.kind == CRM)
        return sum(
            refusal.rejects_configuration and not refusal.is_undefined_name
            for text in loaded
            for refusal in text.refusals
        )
    except TooLargeError:
        # The size stands for a very high count, so that this text is not preferred.
        return len(data)


SOFT_HYPHEN = "\xc2\xad"
_SPACE = r"(?:\xc2\xa0|\xe2\x80[\x80-\x8a\xaf]|\xe3\x80\x80)"
_LIGATURE = r"\xef\xac[\x80-\x86]"
_DOUBLE_QUOTE = r"\xe2\x80[\x9c-\x9e\xb3]|\xc2[\xab\xbb]"
_SINGLE_QUOTE = r"\xe2\x80[\x98-\x9a\xb2]"


class LookAlikeReplacer:
    """Replaces look-alikes of ASCII characters, and records their names. `soft_hyphen` is the replacement
    for a soft hyphen."""

    def __init__(self, soft_hyphen: str = "-") -> None:
        self._soft_hyphen = soft_hyphen
        self._names: dict[str, None] = {}
        """The names of the replaced characters, as an ordered set."""

    @property
    def description(self) -> str:
        """Returns what was replaced, for a message; empty if nothing."""
        return f"{' and '.join(self._names)} in the text" if self._names else ""

    def crm(self, text: str) -> str:
        return self._replace_outside_values(r"^[ \t]*#.*", r"\s|\Z|" + _SPACE, text)

    def xml(self, text: str) -> str:
        # Word processors make one dash of the two hyphens that begin and end a comment.
        dashes = rf"(?:{TYPOGRAPHIC_DASH}){{1,2}}"
        plain = re.sub(rf"<!(?:--|{dashes})([^<>]*?)(?:--|{dashes})>", r"<!--\1-->", text)
        if plain != text:
            self._names["a typographic dash"] = None
        return self._replace_outside_values(
            r"\A\xef\xbb\xbf|<!--[\s\S]*?(?:-->|\Z)", r"[\s/>?]|" + _SPACE, plain
        )

    def corosync(self, text: str) -> str:
        """Replaces only the look-alikes that break whole lines. COR019 reports each of the others in its
        place."""
        if re.search(rf"(?m)^[ \t]*{_SPACE}", text):
            blanks = rf"(?:[ \t]|{_SPACE})"
            # The groups: the indentation, a comment, a key, and the blanks after the key.
            layout = rf"(?m)^({blanks}*)(?:(#.*)|([\w.]+:?)({blanks}+))?"
            text = re.sub(
                layout,
                lambda line: (
                    self._replace_all(line[1])
                    + (line[2] or line[3] or "")
                    + self._replace_all(line[4] or "")
                ),
                text,
            )
        if re.search(rf"(?m)^[ \t]*\w*{_LIGATURE}", text):
            text = re.sub(
                rf"(?m)^[ \t]*#.*|{_LIGATURE}",
                lambda match: self._replace_character(match[0]),
                text,
            )
        return text

    def _replace_outside_values(self, comment: str, after_value: str, text: str) -> str:
        """Returns the text with ASCII quotes around values, and ASCII characters between the values. Text
        that matches `comment` stays as it is. `after_value` matches what can follow a closing quote."""
        forms = [comment, rf"\"[^\"\n]*\"(?={after_value})"]
        forms += (
            rf"({ascii_quote}|{typographic})((?:(?!{ascii_quote}|{typographic}).)*)({ascii_quote}|{typographic})(?={after_value})"
            for ascii_quote, typographic in (('"', _DOUBLE_QUOTE), ("'", _SINGLE_QUOTE))
        )
        forms += r"\"[^\"\n]*\"|'[^'\n]*'", LOOK_ALIKE
        # If no word has a plain hyphen and a name has a dash, the word processor has replaced all hyphens.
        # Those in values are then restored too.
        all_hyphens_lost = re.search(r"\w-\w", text) is None and re.search(
            rf"(?:{TYPOGRAPHIC_DASH})\w+=", text
        )

        def inside(value: str) -> str:
            return (
                re.sub(
                    rf"(?<=\w)(?:{TYPOGRAPHIC_DASH})",
                    lambda dash: self._replace_character(dash[0]),
                    value,
                )
                if all_hyphens_lost
                else value
            )

        def piece(match: re.Match[str]) -> str:
            if match.lastindex is None:
                return (
                    inside(match[0]) if match[0][0] in "\"'" else self._replace_character(match[0])
                )
            # Each of the two forms with typographic quotes has three groups. Take those of the form that
            # matched.
            first, value, last = match.groups()[match.lastindex - 3 : match.lastindex]
            return self._replace_character(first) + inside(value) + self._replace_character(last)

        return substitute("(?m)" + "|".join(forms), piece, text)

    def _replace_all(self, text: str) -> str:
        return re.sub(LOOK_ALIKE, lambda match: self._replace_character(match[0]), text)

    def _replace_character(self, character: str) -> str:
        if character not in ascii_replacements():
            return character
        meant, name = ascii_replacements()[character]
        self._names[name] = None
        return self._soft_hyphen if character == SOFT_HYPHEN else meant


def invisible_in_value(text: str) -> bool:
    """Returns whether a quoted value has an odd space, or a character without width."""
    invisible = rf"{_SPACE}|{SOFT_HYPHEN}|\xe2\x80[\x8b-\x8d]|\xe2\x81\xa0"
    values = re.finditer(r"""(?m)^[ \t]*#.*|("[^"\n]*"|'[^'\n]*')""", text)
    return any(value[1] and re.search(invisible, value[1]) for value in values)
