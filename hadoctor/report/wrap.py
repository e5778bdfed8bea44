"""Breaks lines between words, so that a terminal has no reason to break them inside words.

A command stays on one line. If no line can hold it, its lines end with a backslash, and no quoted word
is broken: it can always be pasted."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator

from hadoctor.report.text import HANG, Piece, width

_UNAMBIGUOUS_PROGRAMS = r"""
    systemctl journalctl systemd-analyze hostnamectl timedatectl chronyc crm_\w+ crmadmin cibadmin
    stonith_admin attrd_updater corosync-[\w-]+ pvecm drbdadm scp chmod chown chgrp mkdir rm mv cp ls
    cat grep sed df du dd findmnt lsblk sha256sum getent nmcli arping tcpdump ethtool tc sysctl
    tail modprobe firewall-cmd fail2ban-client cscli apt-get zypper dnf
""".split()
_AMBIGUOUS_PROGRAMS = (
    r"(?:sbd|ping|mount|kill|ps|ss|ssh|test|install|ip6?tables(?:-legacy)?|nft|ip)(?= -)",
    r"(?:kill|sleep)(?= \d)",
    r"killall(?= -)",
    r"ps(?= axf)",
    r"(?<!cannot )(?:ssh|ping)(?= (?:root@|\{\}|\$?'))",
    r"ip(?= (?:addr|address|link|neigh|route|rule) (?:add|del|get|set|show) )",
    r"echo(?= '[^']*' \|)",
    r"nft(?= (?:add|delete|insert|list|replace) )",
    r"ufw(?= (?:allow|delete|insert|prepend) )",
    r"(?:crm|pcs)(?= (?:configure|resource|node|cluster|property|constraint|stonith) )",
    r"hadoctor(?= (?:check|diagnose|drill|undo|generate|rule trust) )",
    r"hadoctor(?= (?:check|generate)(?:;|$))",
    r"(?:ausearch|blockdev|chronyd|fuser|hdbnsutil|iscsiadm|lvmdevices|mokutil|multipath|nc)(?= -)",
    r"(?:pacemakerd|pgrep|prlimit|restorecon|sapcontrol|setsebool|sg_persist|uname|vgs)(?= -)",
    r"(?:corosync|nginx)(?= -t\b)",
    r"ip(?= (?:addr|neigh|route)(?:;|$)| route list )",
    r"apachectl(?= configtest)",
    r"coredumpctl(?= list)",
    r"ha-manager(?= (?:set|crm-command) )",
    r"lvm(?= systemid)",
    r"modinfo(?= drbd)",
    r"pcs(?= quorum device add )",
    r"sbd(?= query-watchdog)",
    r"semanage(?= (?:fcontext|port) -)",
    r"virsh(?= migrate )",
)
"""Patterns for programs whose names also occur in ordinary sentences, so that the next word decides."""
_WITHOUT_ARGUMENTS = "corosync-keygen dmesg findmnt lsblk lvs pvs vgs SAPHanaSR-showAttr".split()
"""The programs that are a whole command if a semicolon or the end of the text follows."""
PROGRAM = (
    rf"(?<![\w/.-])(?:(?:{'|'.join((*_UNAMBIGUOUS_PROGRAMS, *_AMBIGUOUS_PROGRAMS))})(?= )"
    rf"|(?:{'|'.join(_WITHOUT_ARGUMENTS)})(?=;|$))"
)
"""Matches the name of a program at the start of a command."""


def wrap_text(text: str, columns: int) -> str:
    """Returns the text with each line wrapped to `columns`; 0 means no limit."""
    lines = ([HANG, ("plain", line)] for line in text.split("\n"))
    rows = wrapped(lines, columns, f"(?:sudo )?{COMMAND_IN_MESSAGE}")
    return "\n".join("".join(part for _, part in row) for row in rows)


FALLBACK_INDENT = 4
"""The indentation of continuation lines, if aligning them with the text would leave too little room."""
LINE_CONTINUATION = " \\"
SHELL_WORD = r"""(?:\\.|'[^']*'|"[^"]*"|[^ ])+"""
_HADOCTOR_COMMAND = r"(?<![\w/.-])hadoctor(?= (?:history|plan|rule|show|why)\b)"
"""Matches those of hadoctor's commands that are not followed by prose in a report."""
COMMAND_IN_MESSAGE = r"(?<![\w/.-])hadoctor(?= (?:diagnose|history|plan|rule|show|undo|why)\b)"
"""The pattern that `wrap_text` uses instead for plain messages. It also matches `diagnose` and `undo`."""
TextRange = tuple[int, int]


def wrapped(
    lines: Iterable[list[Piece]], columns: int, hadoctor_command: str = _HADOCTOR_COMMAND
) -> Iterator[list[Piece]]:
    """Yields the lines, wrapped to `columns` where the words allow it; 0 means no limit. A command stays on
    one line or is continued with a backslash; `hadoctor_command` matches the start of hadoctor's own."""
    for line in lines:
        if columns and HANG in line and sum(width(text) for _, text in line) > columns:
            yield from _wrap_line(line, columns, hadoctor_command)
        else:
            yield line


def _wrap_line(line: list[Piece], columns: int, hadoctor_command: str) -> Iterator[list[Piece]]:
    at = line.index(HANG)
    pieces = line[at + 1 :]
    text = "".join(text for _, text in pieces)
    row = [*line[:at], ("plain", " " * (len(text) - len(text.lstrip(" "))))]
    used = sum(width(text) for _, text in row)
    # Continuation lines are aligned with the text if it begins in the first two fifths of the width.
    margin = used if 0 < used < columns * 2 // 5 else FALLBACK_INDENT
    row_has_word = ends_in_command = False
    for (start, end), continues in _unbreakable_parts(text, columns - margin, hadoctor_command):
        length = width(text[start:end])
        reserved = len(LINE_CONTINUATION) if continues else 0
        if row_has_word and used + 1 + length + reserved > columns:
            yield [*row, ("plain", LINE_CONTINUATION if ends_in_command else "")]
            row, used, row_has_word = [("plain", " " * margin)], margin, False
        if row_has_word:
            row.append(("plain", " "))
            used += 1
        row += _slice_pieces(pieces, start, end)
        used += length
        row_has_word, ends_in_command = True, continues
    yield row


def _unbreakable_parts(
    text: str, room: int, hadoctor_command: str
) -> Iterator[tuple[TextRange, bool]]:
    """Yields the range of each unbreakable part of the text, and whether a command continues after it."""
    starts = [match.start() for match in re.finditer(f"{PROGRAM}|{hadoctor_command}", text)]
    position = 0
    for word in re.finditer(r"[^ ]+", text):
        start, end = word.span()
        if start < position:
            continue
        program = next((offset for offset in starts if start <= offset < end), None)
        words = [(start, end)] if program is None else _command_words(text, start, program)
        position = words[-1][1]
        if width(text[start:position]) <= room:
            yield (start, position), False
        else:
            yield from ((word, word[1] < position) for word in words)


def command_ranges(text: str) -> Iterator[TextRange]:
    """Yields the range of each command in a sentence, without the punctuation around it."""
    end = 0
    for program in re.finditer(f"{PROGRAM}|{COMMAND_IN_MESSAGE}", text):
        if (start := program.start()) >= end:
            opening = start - 1 if text.endswith(("'", "("), 0, start) else start
            command = text[start : _command_words(text, opening, start)[-1][1]].rstrip(";,:)")
            end = start + len(command.removesuffix(text[opening:start]))
            yield start, end


def _command_words(text: str, start: int, program: int) -> list[TextRange]:
    """Returns the ranges of a command's words, including adjacent punctuation.

    `program` is the offset of the program's name, and `start` that of the word that contains it, which may
    begin with a quote or parenthesis. The command ends at the matching closing character, before a word in
    parentheses, or after a word that ends with punctuation."""
    closing = {"'": "'", "(": ")"}.get(text[start], "")
    end = text.find(closing, program) if closing else -1
    words = []
    for word in re.compile(SHELL_WORD).finditer(text, program, end if end > 0 else len(text)):
        if word[0].startswith("("):
            break
        words.append(word.span())
        if word[0].endswith((";", ",", ":", ")")):
            break
    words[0] = start, words[0][1]
    after = text.find(" ", words[-1][1])
    words[-1] = words[-1][0], after if after > 0 else len(text)
    return words


def _slice_pieces(pieces: Iterable[Piece], start: int, end: int) -> Iterator[Piece]:
    """Yields the styled pieces for the text from `start` to `end`."""
    for style, text in pieces:
        if part := text[max(0, start) : max(0, end)]:
            yield style, part
        start, end = start - len(text), end - len(text)
