"""Cuts a pasted text into parts."""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.logs.records import LINE_MAX
from hadoctor.pasted.part import Part, Reader
from hadoctor.pasted.readers import readers

_PROMPT = re.compile(r"(?:\[?[\w.-]+@([\w.-]+)[^#$]{0,80})?[#$] (?:sudo )?(.*)")


def split(text: str) -> Iterator[tuple[Reader, Part]]:
    reader: Reader | None = None
    lines: list[str] = []
    head, typed = Part(""), False
    for number, whole in enumerate(text.splitlines(), 1):
        line = whole[:LINE_MAX]
        prompt = _PROMPT.fullmatch(line)
        if reader and not prompt and (typed or _continues(reader, line)):
            lines.append(line)
            continue
        if reader:
            yield reader, head._replace(text="\n".join((*lines, "")))
        if prompt:
            head, lines = Part("", prompt[1] or "", prompt[2], number + 1), []
            fitting = (one for one in readers() if one.commands)
            reader = next((one for one in fitting if re.match(one.commands, head.command)), None)
        else:
            head, lines = Part("", head.node, "", number), [line]
            reader = next((one for one in readers() if re.match(one.first, line)), None)
        typed = bool(prompt)
    if reader:
        yield reader, head._replace(text="\n".join((*lines, "")))


def _continues(reader: Reader, line: str) -> bool:
    return line.strip() in ("", "...") or bool(re.match(f"{reader.further}|{reader.first}", line))
