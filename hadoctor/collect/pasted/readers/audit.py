"""Reads the denials of SELinux in pasted lines of audit.log, and in the output of ausearch and sealert."""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.collect.pasted.part import PastedNodeData, PastedPart, Reader
from hadoctor.collect.pasted.readers.log import read_log_lines
from hadoctor.facts.logs.denials import AUDIT_RECORD

_RECORD = re.sub(r"\?P<\w+>", "?:", AUDIT_RECORD)
_CONTINUATION = r"(?:for +)?(?:pid|comm|name|path|dev|ino|src|dest|[st]context|tclass|permissive)="
"""The start of the rest of a record that was wrapped."""
_EXPLANATION = (
    r"Was caused by|Missing type enforcement|You can use audit2allow|The boolean |Description:|Allow "
    r"|\*{5} +Plugin|If you |Then |You can |Do$|allow this|Additional Information|Raw Audit Messages|Hash: "
    r"|(?:Source|Target|Policy|SELinux|Selinux|Enforcing|Host|Port|Platform|Alert|First|Last|Local) .* {3}"
    r"|(?:Source|Host|Port|Platform) {3}|# (?:semanage|setsebool|ausearch|semodule|/sbin/restorecon)"
)
"""The start of a line with which audit2why or sealert explain a denial."""


def read_denials(part: PastedPart) -> Iterator[PastedNodeData]:
    """Yields the denials as log lines. sealert may print the same denial as a sentence and as a record; only
    the record says whether it blocked anything."""
    lines = re.sub(rf"\s*\n\s*(?={_CONTINUATION})", " ", part.text).split("\n")
    records = [line for line in lines if "avc: " in line]
    sentences = [line for line in lines if "SELinux is preventing" in line]
    return read_log_lines(part._replace(text="\n".join(records or sentences)))


AUDIT_READERS = (
    Reader(
        "denials of SELinux",
        first_line_pattern=(
            rf" {{0,12}}(?:(?:\S{{1,80}}audit\.log[\w.]{{0,9}}:)?{_RECORD}|time->\w{{3}} |avc: +denied "
            "|SELinux is preventing |----$)"
        ),
        later_line_pattern=rf"\s{{0,12}}(?:{_CONTINUATION}|{_EXPLANATION})",
        read=read_denials,
        command_pattern=r"(?:ausearch|sealert|audit2why)\b",
    ),
)
