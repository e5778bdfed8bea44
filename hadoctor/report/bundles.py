"""What the report on support bundles has in addition: where the facts are from, and a timeline."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from datetime import datetime, timedelta, timezone
from typing import TYPE_CHECKING, Any

from hadoctor.bundle.collected import NOT_COLLECTED
from hadoctor.bundle.layouts import TOGETHER
from hadoctor.diagnosis.across import INFERRED, LINK_DOWN, MISSING
from hadoctor.facts.node.firewall import Firewall
from hadoctor.facts.node.wording import listed
from hadoctor.report.board import Lines
from hadoctor.report.frame import HANG
from hadoctor.report.text import plural, printable

if TYPE_CHECKING:
    from hadoctor.bundle.diagnosis import BundleDiagnosis
    from hadoctor.bundle.nodes import Capture
    from hadoctor.logs.timeline import Entry

UNEXPLAINED = (MISSING, LINK_DOWN, *INFERRED)
SHOWN = 16
QUIET = 900
"""Seconds without trouble that separate two incidents."""


def collected(found: BundleDiagnosis) -> str:
    return f"collected {_date(max(one.node.taken for one in found.used), found.used[0].zone)}"


def background(found: BundleDiagnosis, *, verbose: bool) -> Lines:
    zone = found.used[0].zone
    for captures, label in ((found.used, "from"), (found.unused, "not used:")):
        bundles: dict[tuple[str, str], list[Capture]] = {}
        for one in captures:
            bundles.setdefault((one.path, "cleaned " * one.cleaned + one.tool), []).append(one)
        for (path, tool), some in bundles.items():
            names, when = listed(one.name for one in some), _date(some[0].node.taken, zone)
            yield [HANG, ("dim", printable(f"{label} {path}: {tool} of {names}, {when}"))]
    if any(one.tool == "supportconfig" for one in found.used):
        yield [HANG, ("dim", "supportconfig drops comments, so line numbers differ on the node")]
    yield []
    if found.timeline:
        yield from _timeline(found.timeline, zone, verbose)
        yield []


def gaps(found: BundleDiagnosis) -> list[str]:
    """What limits the diagnosis, besides the facts that are unknown."""
    lines = (
        [f"{', '.join(found.absent)}: not checked: no bundle has its data"] if found.absent else []
    )
    report, members, _ = found.diagnosis
    blind = [one.name for one in members if one.facts.get(Firewall) is NOT_COLLECTED]
    if blind and any(r.code in UNEXPLAINED and not r.follows_from for r in report.findings):
        lines.append(
            f"{listed(blind)}: not checked: the firewall, which may be the cause;"
            " 'hadoctor show facts' on the node saves its rules"
        )
    times = [one.node.taken for one in found.used]
    if max(times) - min(times) > TOGETHER:
        lines.append(
            "the nodes were collected at different times, so they may show different states"
        )
    if any(one.cleaned for one in found.unused):
        lines.append(
            "reports that were cleaned separately have unrelated names: diagnose each alone"
        )
    return lines


def as_json(found: BundleDiagnosis) -> dict[str, Any]:
    return {
        "bundles": [
            {
                "path": one.path,
                "tool": one.tool,
                "node": one.name,
                "collected": _moment(one.node.taken, one.zone).isoformat(),
                "used": used,
            }
            for captures, used in ((found.used, True), (found.unused, False))
            for one in captures
        ],
        "not_collected": list(found.absent),
        "timeline": [
            {"time": _moment(one.time, 0).isoformat(), "node": one.node, "message": one.text}
            for one in found.timeline
        ],
    }


def _timeline(events: Sequence[Entry], zone: int, verbose: bool) -> Lines:
    rows = [(one, 1) for one in events] if verbose else _essential(events)
    yield [("plain", "what happened, according to the logs:")]
    for one, count in rows:
        text = printable(one.text) + (f" ({count} times)" if count > 1 else "")
        when = f"  {_moment(one.time, zone):%b %d %H:%M:%S}  "
        yield [("dim", when), HANG, ("plain" if one.trouble else "dim", text)]
    if hidden := len(events) - sum(count for _, count in rows):
        yield [("dim", f"  -v shows {plural(hidden, 'more event')}")]


def _essential(events: Sequence[Entry]) -> list[tuple[Entry, int]]:
    """From the last incident with fencing, or else the last incident. Repeats are counted."""
    start, last, fencing = 0, 0.0, None
    for number, one in enumerate(events):
        if one.trouble:
            start, last = number if one.time - last > QUIET else start, one.time
            fencing = start if one.kind in ("fenced", "not fenced") else fencing
    events = events[start if fencing is None else fencing :]
    counts = Counter(one.text for one in events)
    first = {one.text: number for number, one in reversed(list(enumerate(events)))}

    def rank(number: int) -> tuple[bool, bool, int]:
        # In a large cluster, every node reports the same loss.
        echo = number > 3 and events[number].kind in ("link", "token", "left", "lost", "joined")
        return echo, not events[number].trouble, number

    shown = sorted(sorted(first.values(), key=rank)[:SHOWN])
    return [(events[number], counts[events[number].text]) for number in shown]


def _moment(seconds: float, zone: int) -> datetime:
    return datetime.fromtimestamp(
        seconds if 0 < seconds < 2**36 else 0, timezone(timedelta(seconds=zone))
    )


def _date(seconds: float, zone: int) -> str:
    return f"{_moment(seconds, zone):%Y-%m-%d %H:%M:%S %Z}" if seconds else "at an unknown time"
