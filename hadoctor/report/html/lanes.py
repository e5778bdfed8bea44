"""A picture with a lane for each node and each resource, and time from left to right.

Horizontal positions are percentages, so that it fills any width without scaling its text.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from itertools import pairwise
from typing import NamedTuple

from hadoctor.report.html.markup import Html, tag

ROW, RADIUS, MARGIN = 30, 11, 34
"""In pixels. The height of a row is also in page.css."""
SPREAD = 380
"""Pixels that are shared in proportion to time."""
LETTER = 6.5


class Lane(NamedTuple):
    name: str
    of_resource: bool = False


class Mark(NamedTuple):
    lane: Lane
    time: float
    number: int
    title: str
    target: str
    """The ID of the element that explains it."""
    style: str = ""


class Bar(NamedTuple):
    lane: Lane
    start: float | None
    end: float | None
    """None for the edge of the picture."""
    style: str
    label: str = ""


class _Axis:
    """Proportional to time, except that marks get room and no wait takes most of the picture."""

    def __init__(self, marks: Sequence[Mark], bars: Sequence[Bar]) -> None:
        ends = {time for one in bars for time in (one.start, one.end) if time is not None}
        points = sorted(
            [(m.time, n) for n, m in enumerate(marks)] + [(t, len(marks)) for t in ends]
        )
        gaps = sorted(later[0] - earlier[0] for earlier, later in pairwise(points))
        longest = max(sum(gaps[:-2]) / 2, 8)
        scale = SPREAD / (sum(min(one, longest) for one in gaps) or 1)
        self.times: dict[float, float] = {}
        self.marks: dict[int, float] = {}
        free: dict[Lane, float] = {}
        x, before = float(MARGIN), points[0][0]
        for time, number in points:
            x, before = x + min(time - before, longest) * scale, time
            if number < len(marks):
                lane = marks[number].lane
                self.marks[number] = x = max(x + 6, free.get(lane, 0))
                free[lane] = x + 2 * RADIUS + 3
            self.times.setdefault(time, x)
        self.width = x + MARGIN + 10

    def share(self, x: float) -> str:
        return f"{100 * x / self.width:.2f}%"


def picture(
    lanes: Sequence[Lane],
    marks: Sequence[Mark],
    bars: Sequence[Bar],
    clock: Callable[[float], str],
    *,
    chained: bool,
) -> Html:
    """Needs at least one mark. `chained`: whether a line joins the marks."""
    axis = _Axis(marks, bars)
    middle = {lane: ROW * row + ROW * 3 // 2 for row, lane in enumerate(lanes)}
    height = ROW * (len(lanes) + 1)
    places = [(axis.share(axis.marks[n]), middle[one.lane]) for n, one in enumerate(marks)]
    links = pairwise(places) if chained else ()
    drawing = tag(
        "svg",
        *_ticks(axis, clock, height),
        *(tag("line", x2="100%", y1=y, y2=y) for lane, y in middle.items() if not lane.of_resource),
        *_bars(bars, axis, middle),
        *(tag("line", x1=a[0], y1=a[1], x2=b[0], y2=b[1], class_="chain") for a, b in links),
        *(_mark(one, *place) for one, place in zip(marks, places, strict=True)),
        width=round(axis.width),
        height=height,
    )
    names = (tag("li", tag("span" if of else "b", name), title=name) for name, of in lanes)
    return tag("div", tag("ul", *names), tag("div", drawing), class_="lanes")


def _ticks(axis: _Axis, clock: Callable[[float], str], height: int) -> Iterator[Html]:
    free, last = 0.0, ""
    for time, x in axis.times.items():
        label = clock(time)
        room = len(label) * LETTER
        left = min(max(x - room / 2, 2), axis.width - room)
        if left >= free and label != last:
            free, last, at = left + room + 10, label, axis.share(x)
            yield tag("line", x1=at, x2=at, y1=ROW - 6, y2=height, class_="tick")
            yield tag("text", label, x=axis.share(left + room / 2), y=ROW // 2, class_="dim")


def _bars(bars: Sequence[Bar], axis: _Axis, middle: dict[Lane, int]) -> Iterator[Html]:
    labels: list[Html] = []
    free: dict[Lane, float] = {}
    for one in bars:
        left = 0 if one.start is None else axis.times[one.start]
        right = max(axis.width if one.end is None else axis.times[one.end], left + 2)
        x, y, width = axis.share(left), middle[one.lane], axis.share(right - left)
        yield tag("rect", x=x, y=y - 9, width=width, height=18, rx=3, class_=one.style)
        half = len(one.label) * LETTER / 2
        beside = right - left < 2 * half < left - 6
        centre = left - half - 3 if beside else (left + right) / 2
        centre = min(max(centre, half), axis.width - half)
        if one.label and centre - half >= free.get(one.lane, 0):
            free[one.lane] = centre + half + 6
            labels.append(tag("text", one.label, x=axis.share(centre), y=y))
    yield from labels


def _mark(one: Mark, x: str, y: int) -> Html:
    return tag(
        "a",
        tag("title", one.title),
        tag("circle", cx=x, cy=y, r=RADIUS),
        tag("text", str(one.number), x=x, y=y),
        href=f"#{one.target}",
        class_=one.style,
    )
