"""Reads what `pcs resource debug-start` and `crm_resource --force-start` print about the run of an agent."""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.collect.pasted.part import PastedNodeData, PastedPart, Reader
from hadoctor.collect.pasted.readers.log import read_log_lines

_RESULT = (
    r"\s{0,8}Operation (?:force-)?(?P<task>\w{1,40}) for (?P<resource>[\w.-]{1,200})(?::\d+)?"
    r" \(\S{1,200}\) (?:returned|failed)"
)
_SUCCESS = re.compile(r" returned:? (?:0|'ok')")
_OUTPUT = r"\s{0,8}(?:> {1,4})?std(?:err|out): "


def _read_run(part: PastedPart) -> Iterator[PastedNodeData]:
    """Yields the output of a failed agent as log lines, in the form in which the executor logs it."""
    lines, operation = [], ""
    for line in part.text.split("\n"):
        if result := re.match(_RESULT, line):
            task = result["task"].replace("check", "monitor")
            operation = "" if _SUCCESS.search(line) else f"{result['resource']}_{task}_0"
        if not (output := re.match(_OUTPUT, line)):
            lines.append(line)
        elif operation:
            lines.append(f"{operation}:0:stderr [ {line[output.end() :].strip()} ]")
    return read_log_lines(part._replace(text="\n".join(lines)))


AGENT_BY_HAND_READERS = (
    Reader(
        "the output of an agent",
        first_line_pattern=re.sub(r"\?P<\w+>", "?:", _RESULT),
        later_line_pattern=_OUTPUT,
        read=_read_run,
    ),
)
