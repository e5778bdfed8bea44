"""What a run could not check. Every format shows it, so that a gap never looks like a pass."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING, NamedTuple

if TYPE_CHECKING:
    from hadoctor.engine.run import Report

NOT_CHECKED = "not-checked"


class Gap(NamedTuple):
    path: str
    check: str
    """The code of the rule, or NOT_CHECKED for a whole input."""
    text: str


def gaps(report: Report) -> Iterator[Gap]:
    for item in report.unreadable:
        yield Gap(item.path, NOT_CHECKED, f"not checked: {item.error}")
    for broken in report.broken:
        yield Gap(broken.input, broken.code, f"{broken.code} failed: {broken.error}")
    yield from cut_off(report)


def cut_off(report: Report) -> Iterator[Gap]:
    for one in report.cut_off:
        yield Gap(one.input, one.code, f"{one.code} was {one.why}")
