"""The configurations in a shell script or a pasted session."""

from __future__ import annotations

import re
from collections.abc import Sequence

from hadoctor.inputs.embedded import Part
from hadoctor.inputs.language import PCS
from hadoctor.source import Source
from hadoctor.syntax.derived import Derived, added, copy

_PCS = re.compile(r"(?m)^[ \t]*(?:[$#] )?(?:sudo )?(pcs (?:.*\\\n)*.*)")


def parts(source: Source, blocks: Sequence[tuple[int, int]] = ()) -> list[Part]:
    """`blocks`: the ranges of the text that have commands, if not all of it does. Variables keep their
    values from one to the next, but a quote or here-document ends with its block."""
    if b"crm " in source.data or source.data.startswith(b"pcs "):
        return []
    pieces = [
        piece
        for block in blocks or [(0, len(source.data))]
        for found in _PCS.finditer(source.text, *block)
        for piece in (copy(source, *found.span(1)), added("\n", found.end()))
    ]
    return [Part(Derived(source, pieces), PCS)] if pieces else []
