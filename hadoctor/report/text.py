"""Text that is safe to show on a terminal: code frames, differences, commands and links."""

from __future__ import annotations

import os
from collections.abc import Iterator, Sequence
from typing import NamedTuple
from urllib.parse import quote

from hadoctor import rules
from hadoctor.engine import fix
from hadoctor.engine.registry import files
from hadoctor.source import Source, Span, shown
from hadoctor.util.secrets import masked

# Text that is safe to show: an input must not send control sequences to the terminal.


def printable(text: str) -> str:
    """Shows characters that are not printable (control characters, text direction marks, odd blanks) as
    `\\x1b` or `\\u202e`; the rest unchanged."""
    if text.isprintable():
        return text
    return "".join(c if c.isprintable() else _escaped(c) for c in text)


def _escaped(character: str) -> str:
    code = ord(character)
    if character == "\t":
        return "\\t"
    return f"\\x{code:02x}" if code < 256 else f"\\u{code:04x}"


def width(text: str) -> int:
    """How many columns a terminal takes for the text."""
    if text.isascii():
        return len(text)
    from unicodedata import combining, east_asian_width

    return sum(0 if combining(c) else 2 if east_asian_width(c) in ("W", "F") else 1 for c in text)


def shortened(text: str, columns: int) -> str:
    """As many whole words as fit."""
    if width(text) <= columns:
        return text
    words = text.split(" ")
    while len(words) > 1 and width(" ".join(words)) + len(" ...") > columns:
        words.pop()
    return f"{' '.join(words)} …"


def plural(number: int, word: str) -> str:
    return f"{number} {word}" if number == 1 else f"{number} {word}s"


# Code frames: the lines of a finding, its places marked below them.

TAB = "    "
LONGEST = 160
"""Longer lines are shown in part, around the mark."""
CUT = "…"
SHORTEST = 20

Piece = tuple[str, str]
"""A style and a text; `color.py` has the colour of each style."""
HANG: Piece = ("hang", "")
"""If a line has to be broken, its further lines begin here (`wrap.py`). Others are never broken."""


class Mark(NamedTuple):
    at: Span
    text: str
    main: bool


def gutter(marks: Sequence[Mark]) -> int:
    """How wide the numbers of the lines are."""
    return max((len(str(mark.at.line)) for mark in marks), default=1)


def frame(marks: Sequence[Mark], columns: int = 0, fixed: str = "") -> Iterator[list[Piece]]:
    """The lines of a frame. Marks in several files give a part for each, the main one first. `columns`: how
    wide it may be, 0 for the usual; `fixed`: what the fix would write, shown below the main part."""
    sources: list[Source] = []
    for mark in sorted(marks, key=lambda m: not m.main):
        if mark.at.source not in sources:
            sources.append(mark.at.source)
    wide = gutter(marks)
    room = max(SHORTEST, columns - wide - len(" │ ")) if columns else LONGEST
    for number, source in enumerate(sources):
        here = [mark for mark in marks if mark.at.source is source]
        if number or not any(mark.main for mark in here):
            yield [("gutter", " " * wide + " ┆ "), HANG, ("path", printable(source.name))]
        yield from _part(here, wide, room)
        if fixed and not number and width(fixed) <= room:
            yield [("gutter", " " * wide + " + "), ("fixed", fixed)]


def line_text(data: bytes) -> str:
    """A line of a file as it is shown: without secrets, and safe to print."""
    return _flat(masked(data))


def _part(marks: list[Mark], wide: int, room: int) -> Iterator[list[Piece]]:
    lines: dict[int, list[Mark]] = {}
    for mark in sorted(marks, key=lambda m: (m.at.start, not m.main)):
        lines.setdefault(mark.at.line, []).append(mark)
    before = 0
    for line, here in lines.items():
        if before and line > before + 1:
            yield [("gutter", " " * wide + " …")]
        before = line
        yield from _line(line, here, wide, room)


def _line(line: int, marks: list[Mark], wide: int, room: int) -> Iterator[list[Piece]]:
    source = marks[0].at.source
    start = source.line_starts[line - 1]
    data = source.masked(start, start + len(source.line_bytes(line)))
    places = [(mark.at.start - start, min(mark.at.end - start, len(data))) for mark in marks]
    begin, end = _part_shown(data, min(places)[0], max(end for _, end in places), room)
    left_out, data, right_out = data[:begin], data[begin:end], data[end:]
    text = (CUT if left_out else "") + _flat(data) + (CUT if right_out else "")
    yield [("gutter", f"{line:>{wide}} │ "), ("source", text)]
    shift = len(CUT) if left_out else 0
    row: list[Piece] = []
    used = 0
    for number, (mark, place) in enumerate(zip(marks, places, strict=True)):
        if _superfluous(mark, marks[:number], marks):
            continue
        first = max(0, place[0] - begin)
        last = max(first, min(place[1] - begin, len(data)))
        left = shift + width(_flat(data[:first]))
        if row and (left <= used or HANG in row):
            yield row
            row = []
        if not row:
            row, used = [("gutter", " " * wide + " │ ")], 0
        style, sign = ("mark", "^") if mark.main else ("note", "-")
        length = max(1, width(_flat(data[first:last])))
        row.append((style, " " * (left - used) + sign * length))
        used = left + length
        if mark.text:
            row += [("plain", " "), HANG, (style, printable(mark.text))]
    yield row


def _superfluous(mark: Mark, before: Sequence[Mark], marks: Sequence[Mark]) -> bool:
    """Returns whether the other marks of the line show all that this one does."""
    if any(m.at == mark.at and mark.text in ("", m.text) for m in before):
        return True
    return not mark.text and any(m.main and _inside(mark.at, m.at) for m in marks)


def _inside(one: Span, other: Span) -> bool:
    """Returns whether a place is a part of a larger one."""
    return one != other and other.start <= one.start and one.end <= other.end


def _part_shown(data: bytes, first: int, last: int, room: int) -> tuple[int, int]:
    """The part of a line that is shown: all of it if there is room, otherwise what is around the marks, which
    are between `first` and `last`."""
    if width(_flat(data)) <= room:
        return 0, len(data)
    begin = max(0, first - room // 3) if last > room - len(CUT) else 0
    room -= len(CUT) * (2 if begin else 1)
    end = begin + room
    while width(_flat(data[begin:end])) > room:
        end -= 1
    return begin, end


def _flat(data: bytes) -> str:
    return printable(shown(data).replace("\t", TAB))


# The difference of two texts, safe to show and without the secrets in them.


def difference(before: bytes, after: bytes, old: str, new: str) -> list[str]:
    """As `diff -u` shows it, and `patch` takes it; `old` and `new` are the names of the texts."""
    # A tab does no harm, and files are indented by them.
    return [
        "\t".join(map(printable, line.split("\t")))
        for line in fix.difference(before, after, old, new)
    ]


# Recognises a command in a text.

_ALONE = r"""
    systemctl journalctl systemd-analyze hostnamectl timedatectl chronyc crm_\w+ crmadmin cibadmin
    stonith_admin attrd_updater corosync-[\w-]+ pvecm drbdadm scp chmod chown chgrp mkdir rm mv cp ls
    cat grep sed df du dd findmnt lsblk sha256sum getent nmcli arping tcpdump ethtool tc sysctl
    modprobe firewall-cmd fail2ban-client cscli apt-get zypper dnf
""".split()
_WITH_A_WORD = (
    r"(?:sbd|ping|mount|kill|ps|ss|ssh|test|install|ip6?tables|nft|ip)(?= -)",
    r"(?<!cannot )(?:ssh|ping)(?= (?:root@|\{\}|\$?'))",
    r"ip(?= (?:addr|address|link|neigh|route|rule) (?:add|del|get|set|show) )",
    r"echo(?= '[^']*' \|)",
    r"nft(?= (?:add|delete|insert|list|replace) )",
    r"ufw(?= (?:allow|delete|insert) )",
    r"(?:crm|pcs)(?= (?:configure|resource|node|cluster|property|constraint|stonith) )",
    r"hadoctor(?= (?:check|diagnose|drill|undo|generate|rule trust) )",
)
"""Programs whose name also occurs in sentences."""
PROGRAM = rf"(?<![\w/.-])(?:{'|'.join((*_ALONE, *_WITH_A_WORD))})(?= )"


# Where the web page of a rule is.

BASE_URL = "HADOCTOR_DOCS_URL"
INSTALLED = "/usr/share/hadoctor"
"""The .deb and the .rpm put the pages here."""


def page_url(code: str, host: str = "") -> str:
    """The web page, or else the rule's own file, which begins with the same text; empty if neither
    exists. `host` is for the address of a local file."""
    source = next((file.path for file in files() if file.code == code), "")
    if not source.startswith(tuple(rules.__path__)):
        return ""
    page = f"rules/{code}.html"
    if base := os.environ.get(BASE_URL):
        return f"{quote(os.fsencode(base.rstrip('/')), safe=':/%@[]')}/{page}"
    return _file_url(f"{INSTALLED}/{page}", host) or _file_url(source, host)


def terminal_url(code: str) -> str:
    """The host name tells a terminal whether the file is on its own machine."""
    return page_url(code, os.uname().nodename)


def _file_url(path: str, host: str) -> str:
    return f"file://{host}{quote(os.path.abspath(path))}" if os.path.isfile(path) else ""
