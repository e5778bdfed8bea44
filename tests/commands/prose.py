"""Notices a command that an author has written into a sentence, where it gets neither a row nor sudo."""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.command import Command, in_order, line_parts

_OPTION = re.compile(r"[\w-]+ --?[a-zA-Z][\w-]*|: hadoctor [a-z]+ ")
MENTIONS = {
    # An option for a command that the user knows already.
    "with --full",
    "with --on",
    "or -VV",
    "with -o",
    "and -o",
    "status -v",
    "with -f",
    "option -s",
    "remove -p",
    "remove -l",
    "with --permanent",
    "without --permanent",
    "without --now",
    "add --lifetime",
}
_PROSE = re.compile(
    r"(?<!--update) (?:a|an|and|for|if|in|is|it|of|on|or|that|the|then|to|with)(?= )"
)


def misplaced_parts(text: str) -> Iterator[str]:
    """Yields the options in the sentences of some steps, and the commands that contain a sentence."""
    for part in line_parts(in_order(text).steps):
        if not isinstance(part, Command):
            yield from (words for words in _OPTION.findall(part) if words not in MENTIONS)
        elif _PROSE.search(re.sub(r"'[^']*'|\"[^\"]*\"|    # .*", "", part)):
            yield part
