"""Log lines."""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.pasted.part import Answers, Part, Reader

_LINE = r"[A-Z][a-z]{2} +\d+ \d\d:\d\d:\d\d\S* (\S+) "


def _by_host(part: Part) -> Iterator[Answers]:
    for line in part.text.splitlines(keepends=True):
        if found := re.match(_LINE, line):
            yield Answers(found[1], log=line)


READERS = (Reader("log lines", _LINE, "-- ", _by_host),)
