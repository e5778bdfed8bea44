"""Advice names each command so that it gets a row of its own: words, a colon, and then the command.

The fixes of rules are read from their records, which `test_pages.py` keeps up to date."""

from __future__ import annotations

import re
from collections.abc import Iterator

import pytest

from hadoctor.facts.logs.catalogue import message_kinds
from hadoctor.facts.logs.remedies import SYSTEM_ERRORS
from hadoctor.report.command_rows import split_at_commands
from hadoctor.report.wrap import COMMAND_IN_MESSAGE, PROGRAM
from tests.rules.records import RECORDS, read_records

_COMMAND = re.compile(rf"(?:{PROGRAM}|{COMMAND_IN_MESSAGE})(?: \S+)?|[\w-]+ --?[a-zA-Z][\w-]*")
"""Matches a known program with its next word, and any word before an option, as that may be a program."""
_PROSE = re.compile(r" (?:a|an|and|for|if|in|is|it|of|on|or|that|the|then|to|with)(?= )")
MENTIONS = {
    # An option for a command that the user knows already.
    "with --full",
    "or -VV",
    "with -o",
    "and -o",
    "status -v",
    "with -f",
    "option -s",
    "or -28",
    "remove -p",
    "remove -l",
    "with --permanent",
    "without --permanent",
    "without --now",
    "add --lifetime",
    # A daemon or a tool as the object of a sentence.
    "corosync-qnetd on",
    "sysctl and",
}


def catalogue_advice() -> Iterator[tuple[str, str]]:
    for name, kind in message_kinds().items():
        for text in (kind.next_step, kind.step_if_promoted, kind.step_if_alone):
            yield name, text
    yield from SYSTEM_ERRORS.items()


def rule_advice() -> Iterator[tuple[str, str]]:
    for path in sorted(RECORDS.iterdir()):
        for code, record in read_records(path).items():
            yield from ((code, text) for text in re.findall(r"(?m)^ +\w+ fix: (.*)", record))


def faults(text: str) -> Iterator[str]:
    parts = split_at_commands(text)
    for words in parts[::2]:
        yield from (f"no row: {one}" for one in _COMMAND.findall(words) if one not in MENTIONS)
    for command in parts[1::2]:
        if _PROSE.search(re.sub(r"'[^']*'|\"[^\"]*\"|    # .*", "", command)):
            yield f"words in the row: {command}"


@pytest.mark.parametrize("advice", [catalogue_advice, rule_advice])
def test_each_command_of_an_advice_has_its_row(advice):
    texts = sorted(set(advice()))
    assert len(texts) > 100
    found = [f"{name}: {fault}; in: {text}" for name, text in texts for fault in faults(text)]
    assert not found, "\n".join(found)
