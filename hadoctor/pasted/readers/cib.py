"""A CIB, which may have the status of its cluster: `cibadmin --query`, or an input of the scheduler."""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.pasted.part import Answers, Part, Reader


def _read(part: Part) -> Iterator[Answers]:
    start, end = part.text.find("<cib"), part.text.rfind("</cib>")
    if 0 <= start < end:
        date = re.search(r' execution-date="(\d{1,10})"', part.text)
        text = f"{part.text[start:end]}</cib>\n"
        yield Answers(taken=float(date[1]) if date else 0.0, outputs={"cibadmin --query": text})


READERS = (
    Reader(
        "a CIB",
        r"(?:<\?xml [^>]{0,80}>)?<cib[ >]",
        r"""\s{0,80}(?:<|[\w-]{1,40}=["'])""",
        _read,
        r"cibadmin (?:-Q|--query)|pcs cluster cib$|crm configure show xml",
    ),
)
