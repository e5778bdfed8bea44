"""The logs in a bundle, which are text in several formats."""

from __future__ import annotations

import json
import re
from collections import deque
from collections.abc import Iterable, Iterator

from hadoctor.bundle.collected import Collected
from hadoctor.bundle.times import iso_time
from hadoctor.inputs.compression import MIB
from hadoctor.probe.log import TAIL
from hadoctor.probe.logtimes import in_file

SEARCHED = 32 * MIB
OLDER = 2 * MIB
LINE_MAX = 2000
_DAEMONS = "corosync|pacemaker|sbd|crmd|pengine|stonith-ng|lrmd|chronyd|kernel|audit"
_RELEVANT = re.compile(_DAEMONS.encode())
_ENTRY = re.compile(
    rf"(?:\d\S+|\w+ +\d+ \S+) \S+ ((?:{_DAEMONS})[\w-]*|[\w.-]+\([^ )]+\))(?:\[(\d+)\])?: (.*)"
)


def condensed(content: Iterable[bytes]) -> bytes:
    """The end of a log, and the cluster's notices from the time before."""
    last: deque[bytes] = deque()
    size = 0
    for chunk in content:
        last.append(chunk)
        size += len(chunk)
        if size > SEARCHED:
            size -= len(last.popleft())
    data = b"".join(last)
    end = data.rfind(b"\n", 0, max(0, size - TAIL)) + 1
    parts, size = [data[end:][-2 * TAIL :]], 0
    while end and size < OLDER:
        start = data.rfind(b"\n", 0, max(0, end - MIB)) + 1
        lines = filter(_RELEVANT.search, data[start:end].splitlines(keepends=True))
        parts.append(b"".join(one for one in lines if b"info: " not in one and len(one) < LINE_MAX))
        end, size = start, size + len(parts[-1])
    return b"".join(reversed(parts))


def timed(lines: Iterable[str], node: Collected) -> Iterator[tuple[float, str]]:
    """Leaves out lines without a time."""
    for when, line in in_file(lines, node.taken, node.zone):
        if known := when or iso_time(line):
            yield known, line[:LINE_MAX]


def journal(node: Collected, most: int, pid: str = "") -> str:
    """The latest messages of the cluster and the kernel, like `journalctl -o json`."""
    entries = map(_ENTRY.match, node.journal.splitlines())
    wanted = [one[0] for one in entries if one and pid in ("", one[2])]
    return "\n".join(
        json.dumps(
            {
                "__REALTIME_TIMESTAMP": int(when * 1e6),
                "SYSLOG_IDENTIFIER": one[1],
                "MESSAGE": one[3],
            }
        )
        for when, line in timed(wanted[-most:], node)
        if (one := _ENTRY.match(line))
    )
