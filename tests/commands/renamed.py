"""Replaces each name that reaches a command by a hostile one, and lets bash read the commands."""

from __future__ import annotations

import re
from functools import cache, partial

from hadoctor.command import commands_in
from tests.commands.bash import started

MARK = "zq"
_HOSTILE = ("{}zq $(hit);hit `hit` *", "{}zq'$(hit)", "-zq{}", '{}zq"\\\nhit\n')
"""The first three are valid in a corosync.conf and in XML."""
_TAKES_A_VALUE = re.compile(r"-[CdeIiklotu]|--(?:query|target)")
_SPLITS_VALUES = ("crm_", "cibadmin", "stonith_admin")
"""Pacemaker's tools turn `--node -zq` into `--node -z -q`."""
_LISTS = ("tc", "nft")
_NO_LATE_OPTIONS = ("ip", "test", *_LISTS)


def check_names(printed, names):
    """`printed(rename)` gives texts, for an input with `rename` applied to each of its strings.
    Each of `names` that occurs in a command is tried."""
    texts = printed(lambda text, escape=str: text)
    commands = " ".join(one for text in texts for one in commands_in(text))
    for name in sorted(one for one in names if one[1:] and _renamed(one, "", commands) != commands):
        for new in (form.format(name) for form in _HOSTILE):
            for text in printed(partial(_renamed, name, new)):
                for command in commands_in(text):
                    if MARK in command:
                        _check(command, new)


def _renamed(name, new, text, escape=str):
    if name not in text:
        return text
    return re.sub(rf"(?<![\w-]){re.escape(name)}(?![\w-])", lambda _: escape(new), text)


@cache
def _check(command, name):
    assert "\n" not in command
    for program, *words in started(command):
        assert program != "hit", command
        for at, word in enumerate(words):
            # A name may be escaped once more for sed, XML or XPath, or split up as a list of words.
            changed = program in ("sed", *_LISTS) or word.startswith(("<", "//"))
            # A parser may have cut the name off before its hostile part.
            assert MARK not in word or changed or name in word or "hit" not in command, command
            if word.startswith("-" + MARK) and program not in _NO_LATE_OPTIONS:
                assert not program.startswith(_SPLITS_VALUES), command
                assert "--" in words[:at] or _TAKES_A_VALUE.fullmatch(words[at - 1]), command
