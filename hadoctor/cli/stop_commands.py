"""Recognises the commands that stop a node or put it on standby."""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterator
from itertools import groupby
from typing import NamedTuple

THIS_NODE, ALL_NODES = "", "--all"
_NODES = r"(?P<nodes>(?: --all| \w[\w.-]*)*?)"
_UNITS = r"(?: (?:pacemaker|corosync|corosync-qdevice)(?:\.service)?)"
_STANDBY_COMMANDS = (
    rf"pcs (?:node|cluster) standby{_NODES}",
    rf"crm node standby{_NODES}(?: reboot| forever)?",
    rf"crm_standby(?: (?:-N|--node){_NODES})? (?:-v|--update) (?:on|true)",
)
_STOP_COMMANDS = (
    rf"(?:pcs|crm) cluster stop{_NODES}",
    rf"crm cluster restart{_NODES}",
    rf"systemctl (?:stop|restart)(?=.* (?:pacemaker|corosync(?!-))){_UNITS}+",
    r"service (?:pacemaker|corosync) (?:stop|restart)",
    r"(?:systemctl )?(?:reboot|poweroff|halt)|init [06]",
    r"shutdown(?: -[rhHP]| --reboot| --poweroff| --halt| now| \+\d+)*",
)
"""The commands that stop a node in an orderly way. `reboot -f` and `pcs cluster kill` do not."""
_PREFIX = r"(?:sudo )?(?:ssh (?:\w+@)?(?P<host>\w[\w.-]*) (?:sudo )?)?(?:(?:/usr)?/s?bin/)?"
_IRRELEVANT_OPTION = r"-w|--wait(?:=\w+)?|--request-timeout=\w+|--no-block"
MAX_LENGTH = 2000


class StopRequest(NamedTuple):
    nodes: tuple[str, ...]
    """Names, `THIS_NODE` or `ALL_NODES`."""
    only_standby: bool = False


def read_stop_commands(text: str) -> StopRequest | None:
    """Returns the nodes that a text stops or puts on standby; None if it does anything else."""
    nodes: list[str] = []
    only_standby = True
    try:
        commands = list(_split_commands(text)) if len(text) < MAX_LENGTH else []
    except ValueError:
        return None
    for command in commands:
        for pattern in (*_STANDBY_COMMANDS, *_STOP_COMMANDS):
            if match := re.fullmatch(f"{_PREFIX}(?:{pattern})", command):
                named = (match.groupdict().get("nodes") or "").split()
                nodes += named or [match["host"] or THIS_NODE]
                only_standby &= pattern in _STANDBY_COMMANDS
                break
        else:
            return None
    return StopRequest(tuple(nodes), only_standby) if nodes else None


def _split_commands(text: str) -> Iterator[str]:
    for line in text.splitlines():
        lexer = shlex.shlex(line, posix=True, punctuation_chars=True)
        lexer.whitespace_split = True
        for is_separator, group in groupby(lexer, lambda word: word in (";", "&&")):
            words = [word for word in group if not re.fullmatch(_IRRELEVANT_OPTION, word)]
            # For pcs, --force only skips its own check of quorum.
            if not is_separator:
                yield " ".join(word for word in words if word != "--force" or "pcs" not in words)
