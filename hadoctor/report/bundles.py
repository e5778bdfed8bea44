"""What the report on support bundles has in addition: where the facts are from, and a timeline."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from datetime import datetime, timedelta, timezone
from typing import TYPE_CHECKING

from hadoctor.bundle.collected import NOT_COLLECTED
from hadoctor.bundle.layouts import TOGETHER
from hadoctor.condition import Condition
from hadoctor.diagnosis.located import role
from hadoctor.facts.node.firewall import Firewall
from hadoctor.facts.node.wording import listed
from hadoctor.report.board import Lines
from hadoctor.report.frame import HANG
from hadoctor.report.text import plural, printable

if TYPE_CHECKING:
    from hadoctor.diagnosis.run import Diagnosis
    from hadoctor.diagnosis.snapshots import Origin
    from hadoctor.logs.timeline import Entry

UNEXPLAINED = Condition.NODE_ABSENT | Condition.LINK_DOWN
SHOWN = 16
QUIET = 900
"""Seconds without trouble that separate two incidents."""


def used(found: Diagnosis) -> list[Origin]:
    return [one for one in found.snapshots.origins if one.used]


def collected(found: Diagnosis) -> str:
    return f"collected {_date(max(one.taken for one in used(found)), used(found)[0].zone)}"


def background(found: Diagnosis, *, verbose: bool) -> Lines:
    zone = used(found)[0].zone
    bundles: dict[str, list[Origin]] = {}
    for one in found.snapshots.origins:
        label, tool = "from" if one.used else "not used:", "cleaned " * one.cleaned + one.tool
        bundles.setdefault(f"{label} {one.path}: {tool}", []).append(one)
    for bundle, some in bundles.items():
        names, when = listed(one.node for one in some), _date(some[0].taken, zone)
        yield [HANG, ("dim", printable(f"{bundle} of {names}, {when}"))]
    if any(one.tool == "supportconfig" for one in used(found)):
        yield [HANG, ("dim", "supportconfig drops comments, so line numbers differ on the node")]
    yield []
    if found.timeline:
        yield from _timeline(found.timeline, zone, verbose)
        yield []


def caveats(found: Diagnosis) -> Iterator[str]:
    """What limits the diagnosis of bundles, besides the facts that are unknown."""
    snapshots = found.snapshots
    if snapshots.absent:
        yield f"{', '.join(snapshots.absent)}: not checked: no bundle has its data"
    blind = [one.name for one in snapshots.members if one.facts.get(Firewall) is NOT_COLLECTED]
    if blind and any(role(one.finding).shows & UNEXPLAINED for one in found.report.causes):
        yield (
            f"{listed(blind)}: not checked: the firewall, which may be the cause;"
            " 'hadoctor show facts' on the node saves its rules"
        )
    times = [one.taken for one in used(found)]
    if times and max(times) - min(times) > TOGETHER:
        yield "the nodes were collected at different times, so they may show different states"
    if any(one.cleaned and not one.used for one in snapshots.origins):
        yield "reports that were cleaned separately have unrelated names: diagnose each alone"


def stamp(seconds: float, zone: int = 0) -> str:
    return _moment(seconds, zone).isoformat()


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
