"""Draws a timeline, with a lane for each node and each resource, and time from left to right.

Horizontal positions are percentages, so that it fills any width without scaling its text."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from itertools import pairwise
from typing import NamedTuple

from hadoctor.report.html.markup import Html, join, tag

ROW_HEIGHT, RADIUS, MARGIN = 30, 11, 34
"""In pixels. The height of a row is also in page.css."""
TIME_WIDTH = 380
"""The width in pixels that is divided in proportion to time."""
LETTER_WIDTH = 6.5
"""The estimated width of a letter in pixels, to keep labels apart."""


class Lane(NamedTuple):
    """A row of the picture."""

    name: str
    of_resource: bool = False
    """Whether the lane is for a resource rather than a node."""


class EventMark(NamedTuple):
    """A numbered event on the timeline."""

    lane: Lane
    time: float
    number: int
    title: str
    target: str
    """The ID of the element that explains it."""
    style: str = ""
    """The CSS class: `decisive` or empty."""


class Bar(NamedTuple):
    """A period in a lane, such as the outage of a resource."""

    lane: Lane
    start: float | None
    end: float | None
    """None for the edge of the picture."""
    style: str
    """The CSS class, which is a key of LEGEND."""
    label: str = ""


class _TimeAxis:
    """The time axis. It is proportional to time, except that marks do not overlap and long pauses are
    shortened."""

    def __init__(self, marks: Sequence[EventMark], bars: Sequence[Bar]) -> None:
        ends = {time for bar in bars for time in (bar.start, bar.end) if time is not None}
        # Each point is a time and the index of its mark. The ends of bars get an index that no mark has.
        points = sorted(
            [(mark.time, n) for n, mark in enumerate(marks)] + [(end, len(marks)) for end in ends]
        )
        gaps = sorted(later[0] - earlier[0] for earlier, later in pairwise(points))
        # Long pauses would squeeze the other marks together, so they are drawn as `max_pause` seconds. That
        # is half the sum of all pauses except the two longest, and at least 8.
        max_pause = max(sum(gaps[:-2]) / 2, 8)
        scale = TIME_WIDTH / (sum(min(gap, max_pause) for gap in gaps) or 1)
        self.times: dict[float, float] = {}
        """The horizontal position of each time, in pixels."""
        self.marks: dict[int, float] = {}
        """The horizontal position of each mark, by its index."""
        next_free_x: dict[Lane, float] = {}
        x, before = float(MARGIN), points[0][0]
        for time, number in points:
            x, before = x + min(time - before, max_pause) * scale, time
            if number < len(marks):
                lane = marks[number].lane
                # A mark is at least 6 pixels right of the previous point, and clear of the last circle in
                # its lane.
                self.marks[number] = x = max(x + 6, next_free_x.get(lane, 0))
                next_free_x[lane] = x + 2 * RADIUS + 3
            self.times.setdefault(time, x)
        self.width = x + MARGIN + 10

    def percent(self, x: float) -> str:
        """Returns a horizontal position as a percentage of the width."""
        return f"{100 * x / self.width:.2f}%"


def timeline_picture(
    lanes: Sequence[Lane],
    marks: Sequence[EventMark],
    bars: Sequence[Bar],
    clock: Callable[[float], str],
    *,
    chained: bool,
) -> Html:
    """Returns the timeline, which needs at least one mark. `chained` says whether a line joins the
    marks."""
    axis = _TimeAxis(marks, bars)
    # The first row is for the times, so the middle of lane 0 is one and a half rows down.
    middle = {lane: ROW_HEIGHT * row + ROW_HEIGHT * 3 // 2 for row, lane in enumerate(lanes)}
    height = ROW_HEIGHT * (len(lanes) + 1)
    places = [(axis.percent(axis.marks[n]), middle[mark.lane]) for n, mark in enumerate(marks)]
    links = pairwise(places) if chained else ()
    drawing = tag(
        "svg",
        *_ticks(axis, clock, height),
        *(tag("line", x2="100%", y1=y, y2=y) for lane, y in middle.items() if not lane.of_resource),
        *_draw_bars(bars, axis, middle),
        *(
            tag("line", x1=start[0], y1=start[1], x2=end[0], y2=end[1], class_="chain")
            for start, end in links
        ),
        *(_mark(mark, *place) for mark, place in zip(marks, places, strict=True)),
        width=round(axis.width),
        height=height,
    )
    names = (
        tag("li", tag("span" if is_resource else "b", name), title=name)
        for name, is_resource in lanes
    )
    return join(
        tag("div", tag("ul", *names), tag("div", drawing), class_="lanes"),
        tag("p", "Scroll the picture sideways to see the rest.", class_="scroll-hint", hidden=True),
    )


def _ticks(axis: _TimeAxis, clock: Callable[[float], str], height: int) -> Iterator[Html]:
    """Yields a vertical line and a label for each time, unless the label would overlap or repeat the
    previous one."""
    next_free_x, last_label = 0.0, ""
    for time, x in axis.times.items():
        label = clock(time)
        label_width = len(label) * LETTER_WIDTH
        left = min(max(x - label_width / 2, 2), axis.width - label_width)
        if left >= next_free_x and label != last_label:
            next_free_x, last_label, at = left + label_width + 10, label, axis.percent(x)
            yield tag("line", x1=at, x2=at, y1=ROW_HEIGHT - 6, y2=height, class_="tick")
            yield tag(
                "text",
                label,
                x=axis.percent(left + label_width / 2),
                y=ROW_HEIGHT // 2,
                class_="dim",
            )


def _draw_bars(bars: Sequence[Bar], axis: _TimeAxis, middle: dict[Lane, int]) -> Iterator[Html]:
    labels: list[Html] = []
    next_free_x: dict[Lane, float] = {}
    for bar in bars:
        left = 0 if bar.start is None else axis.times[bar.start]
        right = max(axis.width if bar.end is None else axis.times[bar.end], left + 2)
        x, y, width = axis.percent(left), middle[bar.lane], axis.percent(right - left)
        yield tag("rect", x=x, y=y - 9, width=width, height=18, rx=3, class_=bar.style)
        half_label = len(bar.label) * LETTER_WIDTH / 2
        # A label that is wider than its bar goes to the left of it, if there is room.
        beside = right - left < 2 * half_label < left - 6
        centre = left - half_label - 3 if beside else (left + right) / 2
        centre = min(max(centre, half_label), axis.width - half_label)
        if bar.label and centre - half_label >= next_free_x.get(bar.lane, 0):
            next_free_x[bar.lane] = centre + half_label + 6
            labels.append(tag("text", bar.label, x=axis.percent(centre), y=y))
    yield from labels


def _mark(mark: EventMark, x: str, y: int) -> Html:
    return tag(
        "a",
        tag("title", mark.title),
        tag("circle", cx=x, cy=y, r=RADIUS),
        tag("text", str(mark.number), x=x, y=y),
        href=f"#{mark.target}",
        class_=mark.style,
    )
